/**
 * Names what reads a resource's files, in words that marks store: `id=RESOURCE`, `unit=UNIT` or `postfix=FOLDER`. They
 * are resolved whenever they are used, because files are rolled out before their reader is in the CIB.
 */
import type { Cib, Primitive } from "../../pacemaker/model/cib";
import { postfixConfigFolder, postfixInstanceOfUnit } from "./instance";
import { findPostfixStacks, findPrerequisites, instanceRunBy, type PostfixStack } from "./stacks";
import { systemdUnitOf } from "../../pacemaker/model/unit";
import { withContainers } from "../../pacemaker/model/lookup";

const postfixReader = (folder: string): string => `postfix=${folder}`;

const idReader = (id: string): string => `id=${id}`;

function unitReader(unit: string): string {
  const instance = postfixInstanceOfUnit(unit);
  return instance ? postfixReader(postfixConfigFolder(instance)) : `unit=${unit.replace(/\.service$/, "")}`;
}

/** Returns the named resource, the units that `activate` passes to systemctl, and each Postfix whose folder has a file. */
export function readersOfFiles(
  service: string | undefined,
  paths: readonly string[],
  [program, ...words]: readonly string[] = [],
): string[] {
  const units = program?.endsWith("/systemctl") ? words.filter((word) => /^\w[\w@.-]*$/.test(word)).slice(1) : [];
  const folders = paths.flatMap((path) => /^\/etc\/postfix(-[\w.-]+)?(?=\/)/.exec(path)?.[0] ?? []);
  return [
    ...new Set([...(service ? [idReader(service)] : []), ...units.map(unitReader), ...folders.map(postfixReader)]),
  ];
}

function isReader(primitive: Primitive, readers: readonly string[]): boolean {
  const [unit, instance] = [systemdUnitOf(primitive), instanceRunBy(primitive)];
  return [
    ...withContainers(primitive).map(idReader),
    ...(unit ? [unitReader(unit)] : []),
    ...(instance ? [postfixReader(postfixConfigFolder(instance))] : []),
  ].some((word) => readers.includes(word));
}

export const findReaders = (cib: Cib, readers: readonly string[]): Primitive[] =>
  [...cib.primitives.values()].filter((primitive) => isReader(primitive, readers));

/** Returns the stacks whose Postfix, address or required service is among the readers. */
export function findReadingStacks(cib: Cib, readers: readonly string[]): PostfixStack[] {
  return findPostfixStacks(cib).filter(({ service, addresses }) =>
    [service, ...addresses, ...findPrerequisites(cib, service.id)].some((part) => isReader(part, readers)),
  );
}
