/** Selects the settings and files that go into the secrets of the stack, because a program is usually committed. */
import { posix } from "node:path";
import { isPasswordMaps, secrecyOf, type Subject } from "../../../common/secrecy";
import { parseServiceOverrides } from "../../../mail/configuration/model/masterCf";
import { findSecretParameters } from "../../../mail/configuration/model/secretSettings";
import type { Reference } from "./references";
import type { Configuration, ReadFile } from "./server";

const isSecret = (subject: Subject): boolean => secrecyOf(subject) === "likely";

/** Returns the names of the secret parameters of main.cf, and the keys of the secret services of master.cf. */
export function findSecretSettings(configuration: Configuration): ReadonlySet<string> {
  const names = findSecretParameters(configuration);
  // A list of tables with logins may only name files and other parameters, although it has entries in another service.
  const hasSecret = ([name, value]: [string, string]): boolean =>
    names.has(name) && value !== "" && (!isPasswordMaps(name) || isSecret({ kind: "parameter", name, value }));
  return new Set([
    ...[...configuration.main].filter(hasSecret).map(([name]) => name),
    ...[...configuration.master]
      .filter(
        ([, fields]) =>
          isSecret({ kind: "service", value: fields }) || [...parseServiceOverrides(fields)].some(hasSecret),
      )
      .map(([key]) => key),
  ]);
}

/** Whether a file has credentials, or the server keeps it from its users. A certificate is public wherever it is. */
export function isSecretFile(references: readonly Reference[], file: ReadFile, text: string): boolean {
  if (text.replace(/-----BEGIN CERTIFICATE-----[\w\s+/=]*-----END CERTIFICATE-----/g, "").trim() === "") return false;
  return (
    file.isHidden ||
    (file.mode & 0o004) === 0 ||
    isSecret({ kind: "file", name: "", value: text }) ||
    references.some(
      ({ parameter, path }) =>
        isPasswordMaps(parameter) || isSecret({ kind: "file", name: posix.basename(path), value: "" }),
    )
  );
}
