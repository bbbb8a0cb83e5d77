/** Schemas of the inputs that several resource types share. */
import {
  adopt,
  connection,
  flag,
  id,
  interval,
  maxDisruption,
  metaAttributes,
  timeouts,
} from "../engine/lifecycle/schema";
import { verifySchema } from "./primitive/verify";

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
