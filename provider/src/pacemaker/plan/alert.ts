/** Plans the creation, update and deletion of an alert and its recipients. */
import { containsSecret } from "../model/secrets";
import { describeDifference } from "../model/secrets";
import type { Cib } from "../model/cib";
import { configurationOf, parseSettingSet, type SettingSet } from "../model/settings";
import { sameText, sameValue, type Values } from "../model/values";
import { unusedId as freeId } from "../model/cibEdits";
import { child, children, type XmlElement } from "../model/xml";
import { deleteByXPath, writeAlert, type PcsCommand, type AlertElement, type AlertAttributeSet } from "../pcs/commands";
import { diffAttributes } from "./primitive";
import { assertNoDifferences, assertIdUnused } from "./refusals";

/** The settings that an alert and its recipients have in common. */
interface AlertSettings {
  readonly description?: string | undefined;
  readonly options: Values;
  readonly meta: Values;
}

export interface DeclaredRecipient extends AlertSettings {
  readonly value: string;
}

/** An alert as a program declares it. */
export interface DeclaredAlert extends AlertSettings {
  readonly id: string;
  readonly path: string;
  readonly recipients: readonly DeclaredRecipient[];
}

const attributeSetNames = ["instance_attributes", "meta_attributes"] as const;

const findAlertElement = (cib: Cib, id: string): XmlElement | undefined =>
  children(child(configurationOf(cib), "alerts"), "alert").find(({ attributes }) => attributes.id === id);

/**
 * Returns the element's first attribute set of this kind that has no rule. This is the only set that the provider
 * writes.
 */
function findSetWithoutRule(
  element: XmlElement | undefined,
  kind: (typeof attributeSetNames)[number],
): SettingSet | undefined {
  return children(element, kind)
    .map(parseSettingSet)
    .find(({ isRuled }) => !isRuled);
}

const readSettings = (element: XmlElement): AlertSettings => ({
  description: element.attributes.description,
  options: findSetWithoutRule(element, "instance_attributes")?.values ?? {},
  meta: findSetWithoutRule(element, "meta_attributes")?.values ?? {},
});

/** Returns the alert with this id from the CIB, or undefined if it does not exist. */
export function readAlert(cib: Cib, id: string): DeclaredAlert | undefined {
  const element = findAlertElement(cib, id);
  return (
    element && {
      ...readSettings(element),
      id,
      path: element.attributes.path ?? "",
      recipients: children(element, "recipient").map((recipient) => ({
        ...readSettings(recipient),
        value: recipient.attributes.value ?? "",
      })),
    }
  );
}

/**
 * Returns the commands that create or update the alert. Recipients, options and filters that were added outside Pulumi
 * are kept.
 *
 * @param previous the previous declaration, or undefined if the alert is newly declared
 * @param adopts whether a newly declared alert may be updated if it already exists and differs
 * @throws PacemakerError (conflict) if the id is in use, or an existing alert differs
 */
export function planAlert(
  cib: Cib,
  declared: DeclaredAlert,
  previous: DeclaredAlert | undefined,
  adopts: boolean,
): PcsCommand[] {
  const { id, path } = declared;
  const element = findAlertElement(cib, id);
  if (!element) assertIdUnused(cib, id);
  const existing = readAlert(cib, id);
  if (existing && !previous && !adopts) assertNoDifferences(id, alertDifferences(existing, declared));
  const ids = new Map(cib.ids);
  const allocateId = (preferredId: string): string => {
    const unusedId = freeId({ ...cib, ids }, preferredId);
    ids.set(unusedId, "");
    return unusedId;
  };
  const findRecipient = (value: string) =>
    children(element, "recipient").find(({ attributes }) => attributes.value === value);
  const alertPlan = planSettings(element, id, declared, previous, allocateId);
  const recipientPlans = declared.recipients.map((recipient) => {
    const existingRecipient = findRecipient(recipient.value);
    const recipientId = existingRecipient?.attributes.id ?? allocateId(`${id}-recipient`);
    const previousRecipient = previous?.recipients.find(({ value }) => value === recipient.value);
    return {
      ...planSettings(existingRecipient, recipientId, recipient, previousRecipient, allocateId),
      attributes: { value: recipient.value },
      isNew: !existingRecipient,
    };
  });
  const removedRecipientIds = (previous?.recipients ?? [])
    .filter(({ value }) => !declared.recipients.some((recipient) => recipient.value === value))
    .flatMap(({ value }) => findRecipient(value)?.attributes.id ?? []);
  const isChanged = !existing || existing.path !== path || alertPlan.isChanged || recipientPlans.some(needsWrite);
  return [
    ...(isChanged
      ? [
          writeAlert(
            { ...alertPlan.part, attributes: { path } },
            recipientPlans.filter(needsWrite).map(({ part, attributes }) => ({ ...part, attributes })),
          ),
        ]
      : []),
    ...[alertPlan, ...recipientPlans].flatMap(({ removals }) => removals),
    ...removedRecipientIds.map((recipientId) => deleteByXPath(`//alerts/alert/recipient[@id="${recipientId}"]`)),
  ];
}

const needsWrite = (recipientPlan: { isNew: boolean; isChanged: boolean }): boolean =>
  recipientPlan.isNew || recipientPlan.isChanged;

/**
 * Plans the description, options and meta attributes of an alert or a recipient. Returns the values to write, and the
 * commands that remove values which are no longer declared.
 */
function planSettings(
  element: XmlElement | undefined,
  id: string,
  declared: AlertSettings,
  previous: AlertSettings | undefined,
  allocateId: (preferredId: string) => string,
): { part: Omit<AlertElement, "attributes">; isChanged: boolean; removals: PcsCommand[] } {
  const removals: PcsCommand[] = [];
  const setsToWrite = attributeSetNames.flatMap((kind): AlertAttributeSet[] => {
    const set = findSetWithoutRule(element, kind);
    const name = kind === "meta_attributes" ? "meta" : "options";
    const changes = diffAttributes(
      set?.values ?? {},
      declared[name],
      previous?.[name],
      name === "meta" ? sameValue : sameText,
    );
    if (Object.keys(changes).length === 0) return [];
    // A set with a rule may already have the usual id, so a new set gets an unused one.
    const setId = set?.id ?? allocateId(`${id}-${kind}`);
    const pairs = Object.entries(changes).flatMap(([key, value]) => {
      const pairId = set?.ids[key];
      if (value !== "") return [{ id: pairId ?? allocateId(`${setId}-${key}`), name: key, value }];
      removals.push(deleteByXPath(`//alerts//nvpair[@id="${pairId}"]`));
      return [];
    });
    return pairs.length > 0 ? [{ kind, id: setId, pairs }] : [];
  });
  const existingDescription = element?.attributes.description;
  // An empty string clears the description, and undefined leaves it unchanged.
  const description =
    declared.description !== undefined && declared.description !== existingDescription
      ? declared.description
      : declared.description === undefined && previous?.description !== undefined && existingDescription !== undefined
        ? ""
        : undefined;
  return {
    part: { id, description, sets: setsToWrite },
    isChanged: setsToWrite.length > 0 || description !== undefined,
    removals,
  };
}

/**
 * Plans deleting the alert. If recipients, attributes or a filter were added outside Pulumi, only the declared parts
 * are removed, and `kept` describes the rest.
 */
export function planAlertDeletion(
  cib: Cib,
  declared: DeclaredAlert,
): { commands: PcsCommand[]; kept: readonly string[] } {
  const { id } = declared;
  const element = findAlertElement(cib, id);
  if (!element) return { commands: [], kept: [] };
  const kept = describeUndeclaredParts(element, declared);
  if (kept.length === 0) return { commands: [deleteByXPath(`//alerts/alert[@id="${id}"]`)], kept };
  const { path = "" } = element.attributes;
  const emptyAlert = { id, path, options: {}, meta: {}, recipients: [] };
  return { commands: planAlert(cib, emptyAlert, declared, false), kept };
}

/**
 * Returns a recipient's value for a message, or `fallback` if the value may contain a secret, such as a webhook token.
 */
const recipientLabel = (value: string, fallback: string): string => (containsSecret(value) ? fallback : value);

/** Describes the recipients, options, meta attributes and filter of an alert that the program did not declare. */
function describeUndeclaredParts(element: XmlElement, declared: DeclaredAlert): string[] {
  const describeUndeclared = (kind: (typeof attributeSetNames)[number], label: string, declaredValues: Values) =>
    children(element, kind)
      .map(parseSettingSet)
      .flatMap(({ isRuled, values }) => Object.keys(values).filter((name) => isRuled || !(name in declaredValues)))
      .map((name) => `the ${label} ${name}`);
  return [
    ...children(element, "recipient")
      .map(({ attributes: { id = "", value = "" } }) => ({ id, value }))
      .filter((recipient) => declared.recipients.every(({ value }) => value !== recipient.value))
      .map(({ id, value }) => `the recipient ${recipientLabel(value, id)}`),
    ...describeUndeclared("instance_attributes", "option", declared.options),
    ...describeUndeclared("meta_attributes", "meta attribute", declared.meta),
    ...(child(element, "select") ? ["a filter"] : []),
  ];
}

/** Returns one line of text for each declared part of the alert that is missing or different in the CIB. */
function alertDifferences(existing: DeclaredAlert, declared: DeclaredAlert): string[] {
  return [
    ...(existing.path === declared.path
      ? []
      : [`its path is ${existing.path}, but the program declares ${declared.path}`]),
    ...settingsDifferences("its", existing, declared),
    ...declared.recipients.flatMap((recipient, index) => {
      const existingRecipient = existing.recipients.find(({ value }) => value === recipient.value);
      const name = recipientLabel(recipient.value, `#${index + 1}`);
      return existingRecipient
        ? settingsDifferences(`the recipient ${name}'s`, existingRecipient, recipient)
        : [`it has no recipient ${name}`];
    }),
  ];
}

/**
 * Describes how the settings of an alert or a recipient differ from the declaration. Option values are not shown,
 * because they may be passwords.
 *
 * @param possessive the start of each line, such as "its"
 */
function settingsDifferences(possessive: string, existing: AlertSettings, declared: AlertSettings): string[] {
  const valueDifferences = (existingValues: Values, declaredValues: Values, isMeta: boolean) =>
    Object.entries(declaredValues)
      .filter(([name, value]) => !(isMeta ? sameValue : sameText)(name, existingValues[name], value))
      .map(
        ([name, value]) =>
          `${possessive} ${isMeta ? "" : "option "}${describeDifference(name, existingValues[name], value, !isMeta)}`,
      );
  return [
    ...(declared.description === undefined || declared.description === existing.description
      ? []
      : [
          `${possessive} description is ${existing.description ?? "none"}, but the program declares ${declared.description}`,
        ]),
    ...valueDifferences(existing.options, declared.options, false),
    ...valueDifferences(existing.meta, declared.meta, true),
  ];
}
