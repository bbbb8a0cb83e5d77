/** Schemas of the inputs that several resource types share. */
import { z } from "zod";
import {
  adopt,
  connection,
  flag,
  id,
  interval,
  maxDisruption,
  metaAttributes,
  timeouts,
  port,
  text,
  wrong,
  numeric,
  oneOf,
} from "../engine/lifecycle/schema";

// The schema of the `verify` input, which checks a mail service over SMTP from another node or from the machine that runs Pulumi.

const singleLine = text(
  `a single-line string, such as "mail.example.org"`,
  (value) => value.trim() !== "" && !/\p{Cc}/u.test(value),
);

const hostName = text(`a host name, such as "mail.example.org"`, (value) =>
  /^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$/.test(value),
);

const expectedDays = `a non-negative number of days, such as 14`;

const days = numeric(expectedDays, (value) => value >= 0);

const expectedViewpoint = `"passive" (another node) or "pulumi" (the machine that runs Pulumi)`;

/** The schema of the `verify` input: what a mail service must offer to a client on another machine. */
const verifySchema = z.strictObject(
  {
    port: port.optional(),
    banner: singleLine.optional(),
    ehlo: z
      .array(singleLine, { error: (issue) => wrong(issue.input, `a list of extensions, such as ["SIZE"]`) })
      .optional(),
    starttls: flag.optional(),
    certificate: z.strictObject({ name: hostName, days: days.optional() }).optional(),
    from: z
      .array(oneOf(["passive", "pulumi"], expectedViewpoint), {
        error: (issue) => wrong(issue.input, `a list of ${expectedViewpoint}`),
      })
      .min(1, `is empty: it must contain ${expectedViewpoint}, or be left out`)
      .optional(),
  },
  {
    error: (issue) =>
      issue.code === "unrecognized_keys"
        ? undefined
        : wrong(issue.input, `an object such as { banner: "mail.example.org", starttls: true }, or {}`),
  },
);

/** The inputs shared by the resource types that manage a resource element in the CIB. */
export const objectSchema = {
  connection,
  resourceId: id,
  meta: metaAttributes.optional(),
  adopt: adopt.optional(),
  rollback: flag.optional(),
};

/** The `maxDisruption` input, for resource types whose changes can disrupt a service. */
export const maxDisruptionSchema = { maxDisruption: maxDisruption.optional() };

/** The inputs of `objectSchema` plus the `verify` health check, for resources that may have service addresses. */
export const resourceSchema = { ...objectSchema, verify: verifySchema.optional() };

/** The default `monitorInterval` of a resource that can be a group member. */
export const defaultMonitorInterval = "30s";

/** The inputs of every resource that can be a group member. */
export const memberSchema = {
  ...resourceSchema,
  monitorInterval: interval.default(defaultMonitorInterval),
  timeouts: timeouts.optional(),
  group: id.optional(),
};
