/**
 * Collects the parts of a component for the hidden input `__component`, with which the provider checks all of them before
 * it creates the first (engine/handlers/wholeComponent.ts). The input adds no dependency, and is not sent in a preview.
 */
import * as pulumi from "@pulumi/pulumi";
import { withTimeoutFallback } from "../../common/promises";
import type { ComponentInfo, ComponentPart } from "../manifest/codec";
import type { Traits } from "../../pacemaker/model/traits";
import { withDeclaredIds } from "./reference";
import { findSecretPaths } from "./secrets";

/** How long the parts wait for each other's inputs. An input never arrives if it is an output of the component itself. */
const inputsTimeoutMs = 10_000;

/** A resource as its constructor registers it. */
interface DeclaredPart {
  readonly name: string;
  readonly token: string;
  /** The name of its handlers. */
  readonly type: string;
  readonly traits: Traits;
  readonly inputs: object;
  readonly hiddenInputs: { readonly __manifest?: unknown };
  readonly options: pulumi.CustomResourceOptions | undefined;
}

const partsKey = Symbol("component parts");

type Component = pulumi.Resource & { [partsKey]?: ComponentParts };

class ComponentParts {
  private readonly declared: DeclaredPart[] = [];
  private readonly info: Promise<pulumi.Inputs | undefined>;

  constructor(
    private readonly component: Component,
    connection: unknown,
  ) {
    // No part can be registered before these two are known, so the time limit starts then.
    this.info = resolve({ urn: component.urn, connection }).then(
      async ({ urn }) => ({ urn, ...(await this.describeParts()) }),
      // Every part has these two, and fails with the same error.
      () => undefined,
    );
  }

  /** Adds a part. Only a part that depends on no other one gets the input, because Pulumi checks one of those first. */
  add(part: DeclaredPart): object {
    this.declared.push(part);
    const { traits, options } = part;
    const hasPredecessor = [options?.dependsOn ?? []].flat().length > 0 || traits.container || traits.constrains;
    // An Output would make the part depend on whatever the other parts depend on.
    return hasPredecessor ? {} : { __component: this.info };
  }

  /** Stops at the first part whose inputs are late, unknown or failed, because the check of a later one may rely on it. */
  private async describeParts(): Promise<Record<Exclude<keyof ComponentInfo, "urn">, unknown>> {
    const described = this.declared.map((): ComponentPart | undefined => undefined);
    let hasFailed = false;
    const all = this.declared.map((part, index) =>
      this.describe(part).then(
        (description) => (described[index] = description),
        // Pulumi reports the error itself.
        () => (hasFailed = true),
      ),
    );
    await withTimeoutFallback(inputsTimeoutMs, Promise.all(all), () => []);
    const firstMissing = described.indexOf(undefined);
    const isComplete = firstMissing < 0;
    return {
      isComplete,
      hasFailed,
      parts: pulumi.secret(JSON.stringify(isComplete ? described : described.slice(0, firstMissing))),
    };
  }

  private async describe({
    name,
    token,
    type,
    inputs,
    hiddenInputs,
  }: DeclaredPart): Promise<ComponentPart | undefined> {
    const declared = withDeclaredIds(inputs) as object;
    const [part, secretPaths] = await Promise.all([
      resolve({
        urn: pulumi.createUrn(name, token, this.component),
        inputs: declared,
        manifest: hiddenInputs.__manifest,
      }),
      findSecretPaths({ ...declared, connection: undefined }),
    ]);
    return JSON.stringify(part).includes(pulumi.runtime.unknownValue)
      ? undefined
      : ({ ...part, type, secretPaths } as ComponentPart);
  }
}

/** Returns the values as a provider would get them. */
async function resolve<Values extends object>(values: Values): Promise<Record<keyof Values, unknown>> {
  const entries = Object.entries(values).map(async ([name, value]): Promise<[string, unknown]> => [
    name,
    await pulumi.runtime.serializeProperty(name, pulumi.unsecret(pulumi.output(value))),
  ]);
  return Object.fromEntries(await Promise.all(entries)) as Record<keyof Values, unknown>;
}

/** Makes the children that the component declares its parts, until the returned function is called. */
export function collectParts(component: pulumi.Resource, connection: unknown): () => void {
  const collecting: Component = component;
  if (!pulumi.runtime.isDryRun()) collecting[partsKey] = new ComponentParts(component, connection);
  return () => delete collecting[partsKey];
}

/** Adds a resource to the component that is declaring it, if there is one, and returns its further hidden inputs. */
export function declarePart(part: DeclaredPart): object {
  const parent: Component | undefined = part.options?.parent;
  return parent?.[partsKey]?.add(part) ?? {};
}
