/** The numbers and times that an SmtpStack accepts. `adopt` applies the same limits, and must not load Pulumi's SDK. */
import { isPcsDuration, parseDuration } from "../../../pacemaker/model/values";

export const isFromOneTo = (max: number, value: unknown): boolean =>
  Number.isInteger(value) && Number(value) >= 1 && Number(value) <= max;

/** Returns the seconds of a duration that pcs accepts, and NaN for any other value. */
export const secondsOf = (value: unknown): number =>
  typeof value === "string" && isPcsDuration(value) ? parseDuration(value)! / 1000 : NaN;

const isValidDuration = (value: unknown): boolean => isFromOneTo(3600, secondsOf(value));

const expectedDuration = `a time in whole seconds from "1s" to "1h"`;

/** For each field of `healthCheck`: the expected value in words, for the error message, and its validator. */
export const healthCheckRules: Readonly<Record<string, readonly [string, (value: unknown) => boolean]>> = {
  interval: [expectedDuration, isValidDuration],
  timeout: [expectedDuration, isValidDuration],
  failures: ["a whole number from 1 to 100", (value) => isFromOneTo(100, value)],
  port: ["a TCP port from 1 to 65535", (value) => isFromOneTo(65535, value)],
  acceptsMail: ["true or false", (value) => typeof value === "boolean"],
  network: ["true or false", (value) => typeof value === "boolean"],
};

export const healthCheckFields = Object.keys(healthCheckRules);
