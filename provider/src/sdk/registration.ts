import type { Alias } from "@pulumi/pulumi";
import { providerText } from "./providerText";

let byPlugin = false;

/** Has all resources of this process registered with this package's own plugin, in the place of Pulumi's dynamic provider. */
export function registerWithPlugin(): void {
  byPlugin = true;
}

/** What Pulumi is told of a resource beside its inputs. */
interface Registration {
  readonly token: string;
  /** Inputs that tell the provider of the whole program. The plugin knows but what Pulumi asks it about. */
  readonly told: object;
  readonly aliases: Alias[];
}

/**
 * How a resource is registered.
 *
 * @param type the end of its type token
 * @param told what the dynamic provider is told of the program
 */
export function registrationOf(
  type: string,
  told: (token: string) => object,
): Registration {
  const dynamic = `pulumi-nodejs:dynamic/pacemaker:${type}`;
  if (byPlugin)
    return {
      token: `pacemaker:index:${type}`,
      told: {},
      // What a TypeScript program has made, a program in another language takes over.
      aliases: [{ type: dynamic }],
    };
  const provider = type.charAt(0).toLowerCase() + type.slice(1);
  return {
    token: dynamic,
    told: { ...told(dynamic), __provider: providerText(provider) },
    // And the other way round: else the plugin would delete what this program has taken over.
    aliases: [{ type: `pacemaker:index:${type}` }],
  };
}
