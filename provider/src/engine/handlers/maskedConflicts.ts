/** Keeps the values that only the program knows to be secret out of a refusal. The plans hide those that look secret. */
import { hasTooManyJumpHosts } from "../../common/connection";
import { maskSecrets } from "../../common/secretSet";
import { nestedTexts } from "../../common/texts";
import { sessionIfKnown } from "../lifecycle/context";
import type { Deployment } from "../lifecycle/deployment";
import type { Properties } from "../manifest/inputs";
import { pairsInCib } from "../../pacemaker/model/secrets";

/** The inputs whose entries become name/value pairs in the CIB, and which a conflict quotes. */
const quotedInputs = ["properties", "values", "meta", "attributes"];

/** Masks each secret among those entries, and the value that the cluster has under the same name. */
export function maskConflict(deployment: Deployment, properties: Properties, text: string): string {
  // Such inputs are too deep to be searched, and their refusal quotes nothing.
  if (hasTooManyJumpHosts(properties.connection)) return text;
  const known = new Set(deployment.secrets.list());
  const entries = nestedTexts(properties).filter(
    ({ path, text: value }) => quotedInputs.includes(path.at(-2) ?? "") && known.has(value),
  );
  if (entries.length === 0) return text;
  const names = entries.map(({ path }) => path.at(-1));
  const cib = sessionIfKnown(deployment, properties)?.cibCache.lastCib?.text ?? "";
  const present = pairsInCib(cib).filter(({ name }) => names.includes(name));
  return maskSecrets(text, [...entries.map((entry) => entry.text), ...present.map(({ value }) => value)]);
}
