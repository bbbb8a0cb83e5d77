/** Refuses a text that would not arrive in the CIB as it is written. The rules hold for every input of every type. */
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { isOlder } from "../../pacemaker/nodes/version";
import { PacemakerError } from "../../common/errors";
import { nestedTexts, type NestedText } from "../../common/texts";
import type { Inputs, Properties } from "../manifest/inputs";
import { propertySets, unconditionalValues } from "../../pacemaker/model/settings";
import type { ResourceType } from "../lifecycle/resourceType";
import type { CheckFailure } from "../lifecycle/schema";

/** Before this version, Pacemaker stops escaping a value at its first non-ASCII character when it writes XML. */
const firstSoundVersion = "2.1.8";

/** The inputs of a type with a CIB object that are not written to the CIB. */
const otherInputs = ["connection", "verify"];

function cibTextsOf(type: ResourceType, inputs: Properties): NestedText[] {
  if (type.outsideCib) return [];
  return type.inputNames
    .filter((name) => !otherInputs.includes(name))
    .flatMap((name) => nestedTexts(inputs[name], [name]))
    .flatMap(({ path, text }) => {
      // A rule is stored word by word, without the quotes around a word.
      const words =
        path[0] === "rule" ? [...text.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word) : [text];
      return [...path.slice(1), ...words].map((word) => ({ path, text: word }));
    });
}

/** Returns a failure for each input that XML cannot hold. The reason omits the value, which may be a secret. */
export function xmlFailures(type: ResourceType, inputs: Properties): CheckFailure[] {
  return cibTextsOf(type, inputs)
    .filter(({ text }) => /[\p{Cc}\p{Cs}\uFFFE\uFFFF]/u.test(text))
    .map(({ path }) => path.join("."))
    .map((property) => ({
      property,
      reason: `${property} contains a control character or an invalid code point, which the CIB cannot hold`,
    }));
}

/** @throws PacemakerError (validation) if the cluster's version of Pacemaker would corrupt one of the inputs. */
export async function assertTextsSurvive(session: ClusterReader, type: ResourceType, inputs: Inputs): Promise<void> {
  const endangered = cibTextsOf(type, inputs).filter(({ text }) => /^\p{ASCII}*\P{ASCII}[^]*[&<"]/u.test(text));
  if (endangered.length === 0) return;
  // The node with the oldest version is the DC.
  const { "dc-version": build = "" } = unconditionalValues(propertySets((await observeShared(session)).cib));
  const [version = "2.1"] = /^\d[\d.]*/.exec(build) ?? [];
  if (!isOlder(version, firstSoundVersion)) return;
  throw new PacemakerError(
    "validation",
    `${inputs.resourceId}: ${[...new Set(endangered.map(({ path }) => path.join(".")))].join(", ")} contains &, < or " after a ` +
      `non-ASCII character, which Pacemaker ${version} would corrupt. Change the text, or upgrade Pacemaker to ` +
      `${firstSoundVersion} or later. Nothing was changed.`,
  );
}
