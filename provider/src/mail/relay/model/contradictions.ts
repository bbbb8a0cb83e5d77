/** Finds the inputs of a MailRelay that are valid alone, and contradict each other. */
import { resolvePostfixPath, type MainValue } from "../../configuration/model/desiredFiles";
import type { RelayInputs } from "./inputs";
import type { Part } from "./parts";

const itemsOf = (value: string): string =>
  value
    .split(/[\s,]+/)
    .join(" ")
    .trim();

const isSameValue = (given: MainValue, own: string): boolean =>
  (typeof given === "string" || Array.isArray(given)) && itemsOf([given].flat().join(" ")) === itemsOf(own);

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
