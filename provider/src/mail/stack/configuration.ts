/** Declares the resource that implements the `postfix` input of an SmtpStack. */
import * as pulumi from "@pulumi/pulumi";
import { findDeclaredHotStandbyProblems } from "../model/listening";
import { PostfixConfiguration, type PostfixArgs } from "../configuration/postfixConfiguration";
import { inputError } from "../../engine/sdk/errorWithoutStack";
import type { StackContext } from "./stackContext";
import { hotStandbyInputs, type RequiredServices } from "./stackInputs";
import type { SmtpStackArgs } from "./stackArgs";

export function declareConfiguration(
  { name, args, connection, ids, prefixedId }: StackContext,
  postfix: PostfixArgs,
  required: RequiredServices,
  options: pulumi.CustomResourceOptions,
): PostfixConfiguration {
  return new PostfixConfiguration(
    `${name}_postfix`,
    {
      ...postfix,
      main: validatedMainParameters(name, args),
      hotAddresses: hotStandbyInputs(args).addresses,
      connection,
      resourceId: prefixedId("_postfix"),
      service: ids.service,
      address: ids.ip,
      unit: args.unit,
      ...(required.ids.length > 0 && { requires: required.ids }),
      maxDisruption: args.maxDisruption,
    },
    options,
  );
}

/**
 * Returns the declared main.cf parameters. With hot standby, the Output fails if they or the declared master.cf
 * services rule out hot standby, so the error appears before any node is contacted.
 */
function validatedMainParameters(
  name: string,
  { postfix, standby, ip }: SmtpStackArgs,
): NonNullable<SmtpStackArgs["postfix"]>["main"] {
  if (standby === undefined || standby === "cold") return postfix?.main;
  const { main, master } = postfix ?? {};
  return pulumi
    .all([standby, ip, pulumi.output(main), pulumi.output(master)])
    .apply(([standbyKind, address, parameters, services]) => {
      const reasons =
        standbyKind === "hot" ? findDeclaredHotStandbyProblems(parameters ?? {}, services ?? {}, address) : [];
      if (reasons.length > 0)
        throw inputError(
          `${name}: postfix: Postfix cannot run as a hot standby: ${reasons.join("; ")}. Alternatively, set standby to "cold".`,
        );
      return parameters;
    });
}
