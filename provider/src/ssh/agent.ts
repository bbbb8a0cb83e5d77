/** Wraps ssh2's client for the ssh agent, to select one key and to report the keys that cannot be used. */
import { Socket } from "node:net";
import { createAgent, utils, type BaseAgent, type ParsedKey } from "ssh2";
import { keyFingerprint } from "./hostKey";
import { findSecurityKeyTypes } from "./unsupportedKeys";

/**
 * Creates a client for the ssh agent at `socket`.
 *
 * @param selectedKey if set, the only key to offer. sshd counts every rejected key as a failed login attempt.
 * @param onNoKey called with a description of the missing key if the agent has none to offer. Without this, the error
 *   would point the user to the node instead of the agent.
 * @param onSecurityKeys called with the types of the agent's FIDO security keys, which cannot be offered
 */
export function createAgentClient(
  socket: string,
  selectedKey: ParsedKey | undefined,
  onNoKey: (description: string) => void,
  onSecurityKeys?: (types: string[]) => void,
): BaseAgent<ParsedKey> {
  const agent = createAgent(socket) as BaseAgent<ParsedKey>;
  // ssh2 silently drops the keys that it cannot parse, so keep the agent's raw response to find them.
  let responseChunks: Buffer[] = [];
  // The agent may still be waiting for a PIN or a touch long after the login has timed out. Unref its socket, so that
  // it does not keep the process alive.
  const getStream = agent.getStream?.bind(agent);
  if (getStream)
    agent.getStream = (callback) =>
      getStream((error, stream) => {
        if (stream instanceof Socket) stream.unref();
        responseChunks = [];
        stream?.prependListener("data", (chunk: Buffer) => responseChunks.push(chunk));
        callback(error, stream);
      });
  const getIdentities = agent.getIdentities.bind(agent);
  agent.getIdentities = (callback) =>
    getIdentities((error, keys) => {
      if (error || !keys) return callback(error);
      if (!selectedKey) onSecurityKeys?.(findSecurityKeyTypes(Buffer.concat(responseChunks)));
      const offered = selectedKey ? keys.filter((key) => isSameKey(key as ParsedKey, selectedKey)) : keys;
      if (offered.length === 0)
        onNoKey(selectedKey ? `the chosen key (${keyFingerprint(selectedKey.getPublicSSH())})` : "any usable key");
      callback(undefined, offered);
    });
  return agent;
}

function isSameKey(key: ParsedKey, wanted: ParsedKey): boolean {
  const parsed = utils.parseKey(key);
  return !(parsed instanceof Error) && parsed.getPublicSSH().equals(wanted.getPublicSSH());
}
