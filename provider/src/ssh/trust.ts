/** Verifies a host's key against the connection's `hostKeys` and the known_hosts files. */
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import type { Connection } from "../common/connection";
import { PacemakerError } from "../common/errors";
import { decodeText, findTextProblem, notText } from "../common/textEncoding";
import {
  hostKeyAlgorithms,
  keyFingerprint,
  formatPublicKeyLine,
  keyTypeOfBlob,
  parseHostKeyPin,
  pinMatches,
  type HostKeyPin,
} from "./hostKey";
import { knownHostMatches, knownHostsName, parseKnownHosts, type KnownHost } from "./knownHosts";
import { endpointOf, type Endpoint } from "./endpoint";

/** The information against which one host's key is verified. */
export interface HostTrust {
  /** The keys and fingerprints pinned in `hostKeys`. If there are any, only a pinned key is accepted. */
  pins: readonly HostKeyPin[];
  /** The known_hosts entries that match this host, each with the file or setting that it came from. */
  knownHostsEntries: readonly (KnownHost & { source: string })[];
  /**
   * The known_hosts files that could not be read, each with its error code. These are tolerated only for a host with
   * pins.
   */
  unreadableFiles?: readonly string[];
  /** Whether the connection sets `insecureIgnoreHostKey`. */
  insecure: boolean;
}

/** The result of checking the key that a host presented. */
export type HostKeyVerdict =
  /** `insecure` is true if the key was accepted only because the user set `insecureIgnoreHostKey`. */
  | { accepted: true; insecure: boolean }
  | {
      accepted: false;
      reason: "unknown" | "changed" | "revoked" | "pin-mismatch";
      /** The file and line of the known_hosts entry that revokes or contradicts the key. */
      at?: string;
      /** The types of the host's known keys, other than the type of the presented key. */
      otherTypes: string[];
      /** Whether known_hosts has a @cert-authority line for the host. */
      authority: boolean;
    };

const SYSTEM_KNOWN_HOSTS_FILES = ["/etc/ssh/ssh_known_hosts", "/etc/ssh/ssh_known_hosts2"];

/** Returns the known_hosts files that `ssh` reads by default, starting with the user's own. */
export function defaultKnownHostsFiles(): string[] {
  return [join(homedir(), ".ssh", "known_hosts"), join(homedir(), ".ssh", "known_hosts2"), ...SYSTEM_KNOWN_HOSTS_FILES];
}

/**
 * Collects the pins and known_hosts entries for a host. Reads `files` unless the connection sets `knownHosts`.
 *
 * @throws PacemakerError (configuration) if a file is unreadable and the host has no pins. With pins, a file could only
 *   add that a key is revoked.
 */
export function loadHostTrust(
  connection: Connection,
  endpoint: Endpoint,
  files: readonly string[] = defaultKnownHostsFiles(),
): HostTrust {
  const pins = parsePinsForHost(connection, endpoint.host);
  const problem = findTextProblem(connection.knownHosts ?? "");
  if (problem !== undefined)
    throw new PacemakerError("configuration", `${endpoint.label}: connection.knownHosts ${problem}.`, endpoint.host);
  const unreadableFiles: string[] = [];
  const read = (file: string): string => {
    const result = readKnownHosts(file);
    if ("text" in result) return result.text;
    if (pins.length === 0) throw unreadableFileError(file, result.cause, endpoint);
    unreadableFiles.push(`${file} (${result.cause})`);
    return "";
  };
  const texts =
    connection.knownHosts === undefined
      ? files.map((file) => ({ source: file, text: read(file) }))
      : [{ source: "knownHosts", text: connection.knownHosts }];
  const name = knownHostsName(endpoint.host, endpoint.port);
  return {
    pins,
    knownHostsEntries: texts.flatMap(({ source, text }) =>
      parseKnownHosts(text)
        .filter((entry) => knownHostMatches(entry.hosts, name))
        .map((entry) => ({ ...entry, source })),
    ),
    unreadableFiles,
    insecure: connection.insecureIgnoreHostKey === true,
  };
}

function parsePinsForHost(connection: Connection, host: string): HostKeyPin[] {
  const hostEntries = Object.entries(connection.hostKeys ?? {}).filter(
    ([pinnedHost]) => pinnedHost.toLowerCase() === host.toLowerCase(),
  );
  return hostEntries
    .flatMap(([, value]) => value)
    .map((text) => {
      const pin = parseHostKeyPin(text);
      if ("problem" in pin) {
        throw new PacemakerError("configuration", `connection.hostKeys["${host}"]: ${pin.problem}`, host);
      }
      return pin;
    });
}

/**
 * Returns the text of a known_hosts file, which is empty if the file does not exist. Returns the cause of any other
 * error, so that an unreadable file is not mistaken for an empty one.
 */
export function readKnownHosts(file: string): { text: string } | { cause: string } {
  try {
    const text = decodeText(readFileSync(file), { isAscii: true });
    return text === undefined ? { cause: `it ${notText}` } : { text };
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    return code === "ENOENT" || code === "ENOTDIR" ? { text: "" } : { cause: code };
  }
}

function unreadableFileError(file: string, cause: string, endpoint: Endpoint): PacemakerError {
  return new PacemakerError(
    "configuration",
    `${endpoint.label}: cannot verify the host key, because ${file} cannot be read (${cause}). ` +
      "Make it readable, or set `knownHosts`, or this host's key in `hostKeys`, in the connection.",
    endpoint.host,
  );
}

/** Returns the types of the host's trusted keys. A pinned fingerprint has no known type, and so adds none. */
export function trustedKeyTypes(trust: HostTrust): string[] {
  if (trust.pins.length > 0) return trust.pins.flatMap((pin) => ("key" in pin ? [pin.key.type] : []));
  return trust.knownHostsEntries.filter((entry) => entry.marker === "none").map((entry) => entry.key.type);
}

/** Verifies the host key during a login. */
export interface HostKeyVerifier {
  /** The host key algorithms to offer, in order of preference. */
  readonly algorithms: readonly string[];
  /** Returns "accepted", or the error that explains why the key is rejected. */
  verify(presentedKey: Buffer): "accepted" | PacemakerError;
}

/**
 * Creates the verifier for a host. It warns if it accepts a key only because of `insecureIgnoreHostKey`, or although a
 * known_hosts file was unreadable.
 *
 * @param excludedTypes key types not to request, because the host's keys of these types have already been rejected
 */
export function createHostKeyVerifier(
  trust: HostTrust,
  endpoint: Endpoint,
  warn: (text: string) => void,
  excludedTypes: readonly string[] = [],
): HostKeyVerifier {
  return {
    algorithms: hostKeyAlgorithms(trustedKeyTypes(trust), excludedTypes),
    verify(presentedKey) {
      const verdict = checkHostKey(trust, presentedKey);
      if (!verdict.accepted) return hostKeyError(endpoint, verdict, presentedKey);
      if (verdict.insecure) warn(`${endpoint.label}: the host key is not verified (insecureIgnoreHostKey).`);
      for (const file of trust.unreadableFiles ?? [])
        warn(
          `${endpoint.label}: ${file} cannot be read. The host key matches the pinned key, but could not be checked for revocation in that file.`,
        );
      return "accepted";
    },
  };
}

/**
 * Whether the presented key matches no pin, but another key of the same host might. A pinned fingerprint does not
 * reveal its key's type, so the login may have requested the wrong type.
 */
export function mayHaveOtherPinnedKey(trust: HostTrust, presentedKey: Buffer): boolean {
  const verdict = checkHostKey(trust, presentedKey);
  return !verdict.accepted && verdict.reason === "pin-mismatch" && trust.pins.some((pin) => "fingerprint" in pin);
}

/**
 * Decides whether to accept a host key. A revoked key is always rejected. Otherwise the pins decide if there are any;
 * if not, the key must be in known_hosts, unless `insecureIgnoreHostKey` is set.
 */
export function checkHostKey(trust: HostTrust, presentedKey: Buffer): HostKeyVerdict {
  const matchingEntries = trust.knownHostsEntries.filter((entry) => entry.key.blob.equals(presentedKey));
  const refuse = (
    reason: "unknown" | "changed" | "revoked" | "pin-mismatch",
    conflictingEntry?: { source: string; line: number },
  ) =>
    ({
      accepted: false,
      reason,
      ...(conflictingEntry && { at: `${conflictingEntry.source} line ${conflictingEntry.line}` }),
      otherTypes: [...new Set(trustedKeyTypes(trust))].filter((type) => type !== keyTypeOfBlob(presentedKey)),
      authority: trust.knownHostsEntries.some((entry) => entry.marker === "cert-authority"),
    }) as const;

  const revoked = matchingEntries.find((entry) => entry.marker === "revoked");
  if (revoked) return refuse("revoked", revoked);
  if (trust.pins.length > 0) {
    return trust.pins.some((pin) => pinMatches(pin, presentedKey))
      ? { accepted: true, insecure: false }
      : refuse("pin-mismatch");
  }
  if (matchingEntries.some((entry) => entry.marker === "none")) return { accepted: true, insecure: false };
  if (trust.insecure) return { accepted: true, insecure: true };
  const changed = trust.knownHostsEntries.find(
    (entry) => entry.marker === "none" && entry.key.type === keyTypeOfBlob(presentedKey),
  );
  return changed ? refuse("changed", changed) : refuse("unknown");
}

/**
 * Returns the command that an operator can run on a node to print the fingerprint of its host key of the given type.
 */
export function hostKeyFingerprintCommand(type: string): string {
  const name = type.replace(/^ssh-/, "").replace(/^ecdsa-.*/, "ecdsa");
  return `ssh-keygen -lf /etc/ssh/ssh_host_${name}_key.pub`;
}

/**
 * Builds the error for a rejected host key. It names the key, the reason, and how to verify the key and then trust it.
 */
export function hostKeyError(
  endpoint: Endpoint,
  verdict: HostKeyVerdict & { accepted: false },
  presentedKey: Buffer,
): PacemakerError {
  const type = keyTypeOfBlob(presentedKey) ?? "unknown type";
  const presentedFingerprint = keyFingerprint(presentedKey);
  const keyDescription = `${type} ${presentedFingerprint}`;
  const compareAdvice = `First compare it on the node's own console: \`${hostKeyFingerprintCommand(type)}\` must print ${presentedFingerprint}.`;
  const pinLine = `hostKeys: { "${endpoint.host}": "${presentedFingerprint}" }`;
  const knownHostsLine = `${knownHostsName(endpoint.host, endpoint.port)} ${formatPublicKeyLine({ type, blob: presentedKey })}`;
  return new PacemakerError("trust", `${endpoint.label}: ${text()}`, endpoint.host);

  function text(): string {
    const location = verdict.at ?? "";
    switch (verdict.reason) {
      case "revoked":
        return (
          `the host key is revoked (${location}): ${keyDescription}. Nothing was sent. The host at this address uses a key that ` +
          "is no longer trusted; give the node a new host key."
        );
      case "pin-mismatch":
        return (
          `the host key does not match the pinned key: the node presents ${keyDescription}. Nothing was sent. Either the node was ` +
          "reinstalled, or something else answers at this address" +
          `. ${compareAdvice} Then correct \`${pinLine}\` in the connection.`
        );
      case "changed":
        return (
          `the host key has changed: the node presents ${keyDescription}, and ${location} contains a different ${type} key. Nothing was ` +
          `sent. Either the node was reinstalled, or something else answers at this address. ${compareAdvice} Then ` +
          `replace that line with\n  ${knownHostsLine}\nor pin the key in the connection:\n  ${pinLine}`
        );
      case "unknown":
        return (
          `the host key is unknown: ${keyDescription}. Nothing was sent.` +
          (verdict.otherTypes.length > 0
            ? ` Only keys of other types are known (${verdict.otherTypes.join(", ")}).`
            : "") +
          (verdict.authority ? " A @cert-authority line does not help: host certificates are not supported." : "") +
          ` ${compareAdvice} Then pin it in the connection:\n  ${pinLine}\nor add it to known_hosts:\n  ${knownHostsLine}`
        );
    }
  }
}

// Looks up the trusted host keys of a connection, without contacting the hosts.

const pinText = (pin: string): string => pin.trim();

/**
 * Returns the trusted keys of each host, in the format of `hostKeys`: the host's pinned keys, or else its known_hosts
 * key of the type that a login prefers. Hosts without a known key are omitted.
 */
export function trustedHostKeys(connection: Connection): Record<string, string | readonly string[]> {
  return Object.fromEntries(
    connection.hosts.flatMap((host) => {
      const pinned = connection.hostKeys?.[host];
      if (pinned !== undefined) return [[host, typeof pinned === "string" ? pinText(pinned) : pinned.map(pinText)]];
      const trust = loadHostTrust(connection, endpointOf(connection, host));
      const [preferredAlgorithm] = hostKeyAlgorithms(trustedKeyTypes(trust));
      const entry = trust.knownHostsEntries.find(
        ({ marker, key }) =>
          marker === "none" &&
          // Compare algorithms, not key types: a key of the type "ssh-rsa" has algorithms such as "rsa-sha2-512".
          hostKeyAlgorithms([key.type])[0] === preferredAlgorithm,
      );
      return entry ? [[host, formatPublicKeyLine(entry.key)]] : [];
    }),
  );
}
