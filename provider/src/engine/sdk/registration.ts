/** Chooses whether a resource is registered with Pulumi's dynamic provider or with this package's plugin. */
import type { Alias } from "@pulumi/pulumi";
import { providerText } from "./providerText";

let usesPlugin = false;

/** Makes all resources of this process register with this package's plugin instead of Pulumi's dynamic provider. */
export function registerWithPlugin(): void {
  usesPlugin = true;
}

/** Returns the name of the provider's handlers for the last part of a type token. */
export const handlersNameOf = (type: string): string => type.charAt(0).toLowerCase() + type.slice(1);

/** What a resource is registered with, in addition to its declared inputs. */
interface Registration {
  readonly token: string;
  /**
   * Inputs that carry the manifest to the dynamic provider. The plugin gets none, and knows only the resources that
   * Pulumi sends to it.
   */
  readonly hiddenInputs: object;
  readonly aliases: Alias[];
}

/**
 * Returns the type token, hidden inputs and aliases of a resource.
 *
 * @param type the last part of the type token
 * @param manifestInputs returns the hidden inputs that describe the program to the dynamic provider
 */
export function buildRegistration(type: string, manifestInputs: (token: string) => object): Registration {
  const dynamicToken = `pulumi-nodejs:dynamic/pacemaker:${type}`;
  if (usesPlugin)
    return {
      token: `pacemaker:index:${type}`,
      hiddenInputs: {},
      // The alias lets a program in another language take over resources that a TypeScript program created.
      aliases: [{ type: dynamicToken }],
    };
  return {
    token: dynamicToken,
    hiddenInputs: { ...manifestInputs(dynamicToken), __provider: providerText(handlersNameOf(type)) },
    // The reverse alias. Without it, the plugin would delete the resources that this program has taken over.
    aliases: [{ type: `pacemaker:index:${type}` }],
  };
}
