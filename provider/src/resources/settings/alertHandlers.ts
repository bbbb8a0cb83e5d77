/** The resource type behind `Alert`. */
import { z } from "zod";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { readAlert, planAlert, planAlertDeletion, type DeclaredAlert } from "../../pacemaker/plan/alert";
import { sameText } from "../../pacemaker/model/values";
import { readAttributes } from "../../pacemaker/plan/primitive";
import type { AlertArgs } from "./alert";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { adopt, asStrings, attributes, connection, id, text } from "../../engine/lifecycle/schema";
import { previousIfSameObject } from "../../engine/lifecycle/replacements";
import { settingsLifecycle, withKeptWarning } from "./lifecycle";
import { onEachNode } from "../../pacemaker/nodes/onEach";

const isSingleLine = (value: string): boolean => value !== "" && !/\p{Cc}/u.test(value);

/** The inputs that both an alert and its recipients have. */
const sharedFields = {
  description: text("a single-line string", isSingleLine).optional(),
  options: attributes({}).optional(),
  meta: attributes({}).optional(),
};

const schema = inputsOf<AlertArgs>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  path: text(
    "the absolute path of the alert's program on the nodes",
    (value) => isSingleLine(value) && value.startsWith("/"),
  ),
  ...sharedFields,
  recipients: z
    .array(
      z.strictObject(
        {
          // The error message omits the value, because a recipient's address may contain a token.
          value: z
            .string({ error: "must be a single-line string" })
            .refine(isSingleLine, { error: "must be a single-line string" }),
          ...sharedFields,
        },
        { error: `must be an object such as { value: "someone@mail.example" }` },
      ),
    )
    .refine((recipients) => new Set(recipients.map(({ value }) => value)).size === recipients.length, {
      error: "names a recipient twice",
    })
    .optional(),
});

type Inputs = z.output<typeof schema>;

const toDeclared = (inputs: Inputs): DeclaredAlert => ({
  id: inputs.resourceId,
  path: inputs.path,
  description: inputs.description,
  options: asStrings(inputs.options),
  meta: asStrings(inputs.meta),
  recipients: (inputs.recipients ?? []).map((recipient) => ({
    value: recipient.value,
    description: recipient.description,
    options: asStrings(recipient.options),
    meta: asStrings(recipient.meta),
  })),
});

const lifecycle = settingsLifecycle<Inputs, object>({
  plan(session, cib, inputs, previous) {
    const previousInputs = previousIfSameObject(inputs, previous);
    return {
      commands: planAlert(
        cib,
        toDeclared(inputs),
        previousInputs && toDeclared(previousInputs),
        inputs.adopt === "update",
      ),
    };
  },
  planRemoval: (session, cib, state) => withKeptWarning(planAlertDeletion(cib, toDeclared(state))),

  /**
   * Throws if the alert agent is not executable on a node. Pacemaker would only log that, and the alert would be lost
   * unnoticed.
   */
  async checkNodes(session, _observation, { resourceId, path }) {
    const nodes = await onEachNode(session, async (clusterNode) => {
      // Skip a node that cannot be reached.
      const result = await clusterNode.host.exec(["/usr/bin/test", "-x", path], { reads: true }).catch(() => undefined);
      return result?.code === 1 ? [clusterNode.node] : [];
    });
    if (nodes.length > 0)
      throw new PacemakerError(
        "conflict",
        `${resourceId}: ${path} is missing or not executable on ${nodes.join(", ")}. Install it and make it executable ("chmod 755 ${path}") on ` +
          `every node. Nothing was changed.`,
        undefined,
        { isOfMissing: true },
      );
  },
});

export const alert = define<object>()({
  name: "alert",
  schema,
  ...lifecycle,

  isPassive: true,
  requiredFiles: ({ path }) => [String(path)],

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const actualAlert = readAlert(cib, state.resourceId);
    if (!actualAlert) return undefined;
    const refresh = <Given extends Inputs | Recipient>(
      stored: Given,
      actual: DeclaredAlert | DeclaredAlert["recipients"][number],
    ): Given => ({
      ...stored,
      ...(stored.description === undefined ? {} : { description: actual.description }),
      ...(stored.options ? { options: readAttributes(actual.options, stored.options, sameText) } : {}),
      ...(stored.meta ? { meta: readAttributes(actual.meta, stored.meta) } : {}),
    });
    return {
      ...refresh(state, actualAlert),
      path: actualAlert.path,
      ...(state.recipients
        ? {
            recipients: state.recipients.flatMap((recipient) => {
              const actualRecipient = actualAlert.recipients.find(({ value }) => value === recipient.value);
              return actualRecipient ? [refresh(recipient, actualRecipient)] : [];
            }),
          }
        : {}),
    };
  },
});

type Recipient = NonNullable<Inputs["recipients"]>[number];
