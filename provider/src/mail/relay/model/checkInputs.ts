/**
 * Finds the inputs of a MailRelay that are invalid or contradict each other. Programs load no zod, so these checks are
 * plain functions.
 */
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { parseDuration } from "../../../pacemaker/model/values";
import { longestToleratedPauseMs, shortestToleratedPauseMs } from "../../../pacemaker/model/timing";
import { findTlsProblem } from "../../configuration/model/certificates";
import { normalizePem } from "../../configuration/model/declaredText";
import {
  hasHostBits,
  isDomain,
  isPort,
  parseNetwork,
  parseNextHop,
  type DkimDomains,
  type Smarthost,
  type RelayInputs,
} from "./inputs";
import { readDkimKey, shortestKeyBits } from "./dkim";
import { resolvePostfixPath, type MainValue } from "../../configuration/model/desiredFiles";
import type { Part } from "./parts";
import { haveSameWords } from "../../configuration/model/syntax";

const isSameValue = (given: MainValue, own: string): boolean =>
  (typeof given === "string" || Array.isArray(given)) && haveSameWords([given].flat().join(" "), own);

const pathOf = (name: string): string => resolvePostfixPath("/etc/postfix", name);

function findClashes(part: Part, { postfix = {}, requires = [] }: RelayInputs): string[] {
  const { main = {}, master = {} } = postfix;
  const ownPaths = [...Object.keys(part.maps ?? {}), ...(part.files ?? [])].map(pathOf);
  const units = requires.map((one) => (typeof one === "string" ? one : one.unit));
  const clashing = [
    ...Object.entries(part.fixed ?? {})
      .filter(([name, value]) => main[name] !== undefined && !isSameValue(main[name], value))
      .map(([name]) => `postfix.main.${name}`),
    ...[...Object.keys(part.master ?? {}), ...(part.samePorts ?? [])]
      .filter((key) => master[key] !== undefined && (master[key] !== null || !part.samePorts?.includes(key)))
      .map((key) => `postfix.master["${key}"]`),
    ...(["maps", "files"] as const).flatMap((kind) =>
      Object.keys(postfix[kind] ?? {})
        .filter((name) => ownPaths.includes(pathOf(name)))
        .map((name) => `postfix.${kind}["${name}"]`),
    ),
    ...units.filter((unit) => unit.replace(/\.service$/, "") === part.unit).map((unit) => `"${unit}" in requires`),
  ];
  return clashing.map((other) => {
    const advice =
      part.input === "dkim" && other.endsWith("mynetworks") ? "name the networks in relayFrom" : "remove one of them";
    return `${other} contradicts ${part.input}, which sets it too: ${advice}`;
  });
}

export function findContradictions(inputs: RelayInputs, parts: readonly Part[]): string[] {
  const { hostname, tls, submission, inbound = {}, transports = {}, postfix = {} } = inputs;
  const { main = {} } = postfix;
  const certificates = ["smtpd_tls_cert_file", "smtpd_tls_key_file", "smtpd_tls_chain_files"]
    .filter((name) => main[name] !== undefined && main[name] !== null)
    .map((name) => `postfix.main.${name}`)
    .concat(postfix.tls === undefined ? [] : "postfix.tls");
  const routed = (name: string): string[] =>
    Object.entries({ inbound, transports })
      .filter(([, entries]) => Object.keys(entries).some((one) => one.toLowerCase() === name.toLowerCase()))
      .map(([input]) => `${input}["${name}"]`);
  const sentences = [
    ...parts.flatMap((part) => findClashes(part, inputs)),
    ...(tls ? certificates.map((other) => `${other} contradicts tls, which sets it too: remove one of them`) : []),
    ...Object.keys(transports)
      .filter((name) => routed(name).length > 1)
      .map(
        (name) => `transports["${name}"] contradicts inbound["${name}"], whose "to" is its route: remove one of them`,
      ),
    hostname === undefined &&
      main.myhostname === undefined &&
      `hostname is missing: it must be the relay's name, such as "mail.example.org"`,
    hostname !== undefined &&
      main.mydestination === undefined &&
      routed(hostname).length > 0 &&
      `${routed(hostname)[0]} contradicts hostname, whose mail stays on the node: choose another name, or set postfix.main.mydestination`,
    submission &&
      !tls &&
      certificates.length === 0 &&
      "submission needs tls, because clients must verify the relay before they send a password",
  ];
  return sentences.filter((one) => typeof one === "string");
}

/** Returns a sentence for each problem of the value. `path` names the value in them. */
type Check = (value: unknown, path: string) => string[];
type Fields = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** @param isSecret whether the sentence must not show the value */
const rule =
  (expected: string, isValid: (value: unknown) => boolean, isSecret = false): Check =>
  (value, path) => {
    if (isValid(value)) return [];
    if (value === undefined) return [`${path} is missing: it must be ${expected}`];
    const isShown = !isSecret && typeof value !== "object";
    return [`${path} ${isShown ? `is ${JSON.stringify(value)}, but ` : ""}must be ${expected}`];
  };

const text = (expected: string, isValid: (value: string) => boolean, isSecret = false): Check =>
  rule(expected, (value) => typeof value === "string" && isValid(value), isSecret);

const optional =
  (check: Check): Check =>
  (value, path) =>
    value === undefined ? [] : check(value, path);

/** Runs the checks in order, until one finds a problem. */
const inTurn =
  (...checks: Check[]): Check =>
  (value, path) =>
    checks.reduce<string[]>((found, check) => (found.length > 0 ? found : check(value, path)), []);

const listOf = (expected: string, item: Check, fewest = 0): Check =>
  inTurn(
    rule(expected, (value) => Array.isArray(value) && value.length >= fewest),
    (value, path) => (value as unknown[]).flatMap((one, index) => item(one, `${path}[${index}]`)),
  );

const objectWith = (fields: Readonly<Record<string, Check>>): Check =>
  inTurn(rule(`an object with the fields ${Object.keys(fields).join(", ")}`, isObject, true), (value, path) => {
    const pathOf = (name: string): string => (path === "" ? name : `${path}.${name}`);
    return [
      ...Object.keys(value as Fields)
        .filter((name) => !Object.hasOwn(fields, name))
        .map((name) => `${pathOf(name)} is not an input: check the spelling`),
      ...Object.entries(fields).flatMap(([name, check]) => check((value as Fields)[name], pathOf(name))),
    ];
  });

/** Postfix, OpenDKIM and Dovecot ignore the case of these names. */
const recordOf = (key: Check, entry: (name: string) => Check): Check =>
  inTurn(rule("an object of names and values", isObject, true), (value, path) => {
    const spellings = new Map(Object.keys(value as Fields).map((name) => [name.toLowerCase(), name]));
    return Object.entries(value as Fields).flatMap(([name, one]) => {
      const [own, other] = [name, spellings.get(name.toLowerCase())].map((it) => `${path}[${JSON.stringify(it)}]`);
      return own === other
        ? [...key(name, `a name in ${path}`), ...entry(name)(one, own!)]
        : [`${own} repeats ${other}`];
    });
  });

const domain = text(`a domain name in ASCII, such as "example.org"`, isDomain);
const nextHop = text(`a host with an optional port, such as "[mx.example.org]:25"`, (value) => !!parseNextHop(value));
/** The resource that gets the value checks it. */
const passedOn: Check = () => [];

const network = inTurn(
  text(`an IP address or a network, such as "10.10.0.0/24"`, (value) => parseNetwork(value) !== undefined),
  text("a part of the internet, because the relay would be open", (value) => parseNetwork(value)!.prefix > 0),
  text("the first address of its network", (value) => !hasHostBits(parseNetwork(value)!)),
);

const password = text(
  "a text without a line break or another control character",
  (value) => /^\P{Cc}+$/u.test(value),
  true,
);

function isCertificate(pem: string): boolean {
  try {
    return !pem.includes("PRIVATE KEY") && new X509Certificate(normalizePem(pem)).raw.length > 0;
  } catch {
    return false;
  }
}

const smarthost = inTurn(
  objectWith({
    host: text(
      `a host name or an address, such as "smtp.example.net"`,
      (value) => isDomain(value) || (/^[^%]+$/.test(value) && isIP(value) !== 0),
    ),
    port: optional(rule("a TCP port from 1 to 65535", isPort)),
    // In Postfix's table the first colon ends the name, and white space at the ends of the entry is dropped.
    user: optional(text("a name without a colon or white space", (value) => /^[^\s:\p{Cc}]+$/u.test(value))),
    password: optional(
      inTurn(
        password,
        text("a text that does not end with a space", (value) => !/\s$/.test(value), true),
      ),
    ),
    ca: optional(text("certificates in PEM, without a key", isCertificate, true)),
  }),
  (value) => {
    const { host, user, password: secret, ca } = value as Smarthost;
    if ((user === undefined) !== (secret === undefined))
      return ["smarthost.user and smarthost.password need each other"];
    return isIP(host) !== 0 && (user ?? ca) !== undefined
      ? ["smarthost.host must be the name in the server's certificate, because the relay verifies that server"]
      : [];
  },
);

const pem = text("a text in PEM", () => true, true);

const tls = inTurn(objectWith({ key: pem, cert: pem }), (value) => {
  const { key, cert } = value as Record<"key" | "cert", string>;
  const problem = findTlsProblem(normalizePem(key), normalizePem(cert));
  return problem ? [`tls.${problem.path} ${problem.message}`] : [];
});

const dkimKey = text(
  `an RSA private key of at least ${shortestKeyBits} bits, in PEM and without a passphrase`,
  (value) => readDkimKey(value) !== undefined,
  true,
);

const dkimDomain = inTurn(
  objectWith({
    keys: recordOf(
      text(`a selector, such as "s2026"`, (value) => isDomain(`${value}._domainkey`)),
      () => dkimKey,
    ),
    signWith: passedOn,
  }),
  (value, path) => {
    const { keys, signWith } = value as DkimDomains[string];
    const selectors = Object.keys(keys);
    if (selectors.length === 0) return [`${path}.keys is empty: name at least one key`];
    if (signWith === undefined && selectors.length === 1) return [];
    return text(`one of the keys: ${selectors.join(", ")}`, (one) => selectors.includes(one))(
      signWith,
      `${path}.signWith`,
    );
  },
);

/** A local part that needs no quotes. A table would take a leading "#" for a comment. */
const isLocalPart = (part: string): boolean => /^[^#\s\p{C}"(),:;<>@[\\\]][^\s\p{C}"(),:;<>@[\\\]]*$/u.test(part);

function isRecipientAt(name: string, recipient: string): boolean {
  const at = recipient.lastIndexOf("@");
  if (at < 0) return isLocalPart(recipient);
  return (
    recipient.slice(at + 1).toLowerCase() === name.toLowerCase() && (at === 0 || isLocalPart(recipient.slice(0, at)))
  );
}

const recipientTable = objectWith({ path: text("the path of a table", (value) => value !== "") });

const recipientList = (name: string): Check =>
  listOf(
    `a list of at least one recipient, or ["@${name}"] for all`,
    text(`a name or an address in ${name}`, (value) => isRecipientAt(name, value)),
    1,
  );

const inboundDomain = (name: string): Check =>
  objectWith({
    to: nextHop,
    recipients: (given, path) => (isObject(given) ? recipientTable : recipientList(name))(given, path),
  });

const destination = text(`a domain, a domain after a dot for its subdomains, or an address`, (value) =>
  value.includes("@")
    ? isLocalPart(value.split("@")[0]!) && isDomain(value.slice(value.indexOf("@") + 1))
    : isDomain(value.replace(/^\./, "")),
);

const machineFields = {
  nodes: listOf(
    "a list of at least two machines",
    rule(
      `an ssh address, or an object with "host"`,
      (value) => typeof (isObject(value) ? value.host : value) === "string",
    ),
    2,
  ),
  address: text(
    `an IP address with the length of its prefix, such as "192.0.2.25/24"`,
    (value) => value.includes("/") && (parseNetwork(value)?.prefix ?? 0) > 0,
  ),
  toleratedPause: optional(
    text(`a duration from "${shortestToleratedPauseMs}ms" to "${longestToleratedPauseMs / 1000}s"`, (value) => {
      const milliseconds = parseDuration(value) ?? 0;
      return milliseconds >= shortestToleratedPauseMs && milliseconds <= longestToleratedPauseMs;
    }),
  ),
};

const names = optional(rule("an object of names and values", isObject, true));

const mailFields = {
  hostname: optional(text(`a host name, such as "mail.example.org"`, isDomain)),
  relayFrom: optional(listOf(`a list of networks, such as ["10.10.0.0/24"]`, network)),
  smarthost: optional(smarthost),
  tls: optional(tls),
  submission: optional(
    objectWith({
      users: recordOf(
        text(`a login of letters, digits, ".", "-", "_" and "@"`, (value) => /^[\w.@-]+$/.test(value)),
        () => password,
      ),
    }),
  ),
  dkim: optional(recordOf(domain, () => dkimDomain)),
  inbound: optional(recordOf(domain, inboundDomain)),
  transports: optional(recordOf(destination, () => nextHop)),
  postfix: optional(
    objectWith({
      main: names,
      master: names,
      maps: names,
      files: names,
      tls: passedOn,
      trial: passedOn,
      expect: optional(rule("a list", Array.isArray)),
      accept: passedOn,
      undoRemoved: optional(rule("true, because a relay undoes what leaves its program", (value) => value === true)),
    }),
  ),
  requires: passedOn,
};

export const findMachineProblems = (inputs: unknown): string[] => objectWith(machineFields)(inputs, "");

export const findInputProblems = (inputs: unknown): string[] =>
  objectWith({ ...machineFields, ...mailFields })(inputs, "");
