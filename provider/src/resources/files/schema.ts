/** The input schemas that SynchronizedFiles and PostfixConfiguration share. */
import { z } from "zod";
import { text, rejectInput } from "../../engine/lifecycle/schema";
import { describeOversize } from "../../pacemaker/model/files";

/** Whether the value is a normalized absolute path without control characters or braces, which mark placeholders. */
function isPath(value: string): boolean {
  return (
    /^(\/[^/\p{Cc}{}]+)+$/u.test(value) &&
    !value.split("/").some((name) => name === "." || name === "..") &&
    value.length < 1000
  );
}

/** The empty string stands for the default, which depends on the node. See pacemaker/plan/permissions.ts. */
const account = text(`the name or the number of a user or group on the nodes, such as "root"`, (value) =>
  /^([A-Za-z0-9_][A-Za-z0-9_.-]{0,63}\$?)?$/.test(value),
).default("");

const mode = text(`the mode of a file in octal digits, such as "0640"`, (value) =>
  /^(0?[0-7]{3})?$/.test(value),
).default("");

/** The content of a file. The error message omits the value, because it may be a secret. */
export const content = z
  .string({
    error: (issue) =>
      issue.input === undefined ? "is missing: it must be the text of the file" : "must be the text of the file",
  })
  .refine((value) => describeOversize(value) === undefined, { error: ({ input }) => describeOversize(input) });

export const file = z.strictObject({ content, owner: account, group: account, mode });

const expectedFiles = `an object such as { "/etc/haproxy/haproxy.cfg": { content } }`;

/** The schema of a non-empty map from absolute paths to files. */
export const fileMap = z
  .record(z.string(), file, {
    error: (issue) => (issue.code === "invalid_type" ? `must be ${expectedFiles}` : undefined),
  })
  .superRefine((files, context) => {
    if (Object.keys(files).length === 0)
      context.addIssue({ code: "custom", message: "is empty: name at least one file" });
    checkPaths(Object.keys(files), (name) => name, context);
  });

/**
 * Returns the schema of a map of files. Each key is an absolute path, or relative to Postfix's configuration folder.
 */
export function namedFiles<FileSchema extends z.ZodType>(fileSchema: FileSchema) {
  return z
    .record(z.string(), fileSchema)
    .superRefine((files, context) =>
      checkPaths(Object.keys(files), (name) => (name.startsWith("/") ? name : `/${name}`), context),
    );
}

/** The schema of a list of absolute folder paths. */
export const folderList = z.array(
  text(`the absolute path of a folder without "//", "." or "..", such as "/etc/haproxy/certs"`, isPath),
);

function checkPaths(names: readonly string[], pathOf: (name: string) => string, context: z.RefinementCtx): void {
  for (const name of names)
    if (!isPath(pathOf(name)))
      rejectInput(
        context,
        [name],
        `is not an absolute file path without "//", "." or "..", such as "/etc/haproxy/haproxy.cfg"`,
      );
}

/** The schema of a command as an argument list, which starts with the absolute path of the program. */
export const command = z
  .array(z.string({ error: "must be a string" }), {
    error: `must be a list of strings, such as ["/usr/sbin/nginx", "-t"]`,
  })
  .refine((argv) => /^\/./.test(argv[0] ?? ""), {
    error: `must begin with the absolute path of a program, such as "/usr/sbin/nginx"`,
  })
  .refine((argv) => argv.every((argument) => !/\p{Cc}/u.test(argument)), {
    error: "contains a line break or another control character",
  });

/**
 * Adds a validation issue for each `{PATH}` in `check` that is neither a declared file nor a folder that contains one.
 */
export function checkPlaceholders(inputs: { files?: unknown; check?: unknown }, context: z.RefinementCtx): void {
  const { files, check } = inputs;
  if (typeof files !== "object" || files === null || !Array.isArray(check)) return;
  const paths = Object.keys(files);
  for (const argument of check.filter((item) => typeof item === "string"))
    for (const [, name] of argument.matchAll(/\{(\/[^{}]*)\}/g))
      if (!paths.some((path) => path === name || path.startsWith(`${name}/`)))
        rejectInput(
          context,
          ["check"],
          `refers to {${name}}, which is neither a declared file nor a folder that contains one`,
        );
}
