import { Socket } from "node:net";
import { createAgent, utils, type BaseAgent, type ParsedKey } from "ssh2";
import { fingerprint } from "./hostKey";
import { securityKeysIn } from "./unsupportedKeys";

/**
 * An ssh agent.
 *
 * @param only the one key that it shall offer: sshd counts every key that is offered as a failed login
 * @param lacks called where it has nothing to offer: the node's refusal alone would send the reader to the node
 * @param skips called with the types of the security keys that it holds, which cannot be offered
 */
export function agentOf(
  socket: string,
  only: ParsedKey | undefined,
  lacks: (what: string) => void,
  skips?: (types: string[]) => void,
): BaseAgent<ParsedKey> {
  const agent = createAgent(socket) as BaseAgent<ParsedKey>;
  // ssh2 silently drops the keys that it cannot parse, so they are read from the agent's own answer.
  let received: Buffer[] = [];
  // It may wait for a person, long after the login was given up: the process does not wait for that.
  const getStream = agent.getStream?.bind(agent);
  if (getStream)
    agent.getStream = (callback) =>
      getStream((error, stream) => {
        if (stream instanceof Socket) stream.unref();
        received = [];
        stream?.prependListener("data", (chunk: Buffer) =>
          received.push(chunk),
        );
        callback(error, stream);
      });
  const getIdentities = agent.getIdentities.bind(agent);
  agent.getIdentities = (callback) =>
    getIdentities((error, keys) => {
      if (error || !keys) return callback(error);
      if (!only) skips?.(securityKeysIn(Buffer.concat(received)));
      const offered = only
        ? keys.filter((key) => isSame(key as ParsedKey, only))
        : keys;
      if (offered.length === 0)
        lacks(
          only
            ? `the chosen key (${fingerprint(only.getPublicSSH())})`
            : "any key that can be used",
        );
      callback(undefined, offered);
    });
  return agent;
}

function isSame(key: ParsedKey, wanted: ParsedKey): boolean {
  const parsed = utils.parseKey(key);
  return (
    !(parsed instanceof Error) &&
    parsed.getPublicSSH().equals(wanted.getPublicSSH())
  );
}
