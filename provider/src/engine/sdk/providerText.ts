/**
 * Returns the `__provider` input: code that only loads the real handlers. Anything else in it would stay in every state,
 * and would run from there on destroy. Pulumi's `dynamic.Resource` serializes functions to get such a text, which depends
 * on the compiler; this one does not. The text is permanent, and a test compares it exactly.
 *
 * @param name an export of `pulumi-pacemaker/provider`
 */
export function providerText(name: string): string {
  return `exports.handler = () => require("pulumi-pacemaker/provider").${name};`;
}
