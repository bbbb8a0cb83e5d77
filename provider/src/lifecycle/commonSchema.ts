import {
  adopt,
  connection,
  flag,
  id,
  interval,
  maxDisruption,
  metaAttributes,
  timeouts,
} from "./schema";
import { verify } from "../resources/primitives/verify";

/** The schema of what every object of the cluster takes. */
export const objectSchema = {
  connection,
  resourceId: id,
  meta: metaAttributes.optional(),
  adopt: adopt.optional(),
  rollback: flag.optional(),
};

/** The schema of what every resource takes that runs something. */
export const gateSchema = { maxDisruption: maxDisruption.optional() };

/** The same of what may have addresses that a service answers at. */
export const resourceSchema = {
  ...objectSchema,
  verify: verify.optional(),
};

/** How often Pacemaker looks after what may be a group's member, where a program does not say it. */
export const usualInterval = "30s";

/** The schema of what every resource takes that may be a group's member. */
export const memberSchema = {
  ...resourceSchema,
  monitorInterval: interval.default(usualInterval),
  timeouts: timeouts.optional(),
  group: id.optional(),
};
