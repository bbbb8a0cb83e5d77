/**
 * The schemas of the inputs that describe a Postfix configuration: main.cf, master.cf, lookup tables, TLS and files.
 */
import { z } from "zod";
import { findTlsProblem } from "./model/certificates";
import { normalizePem } from "./model/declaredText";
import { postfixFilePaths, resolvePostfixPath } from "./model/desiredFiles";
import { content, file, namedFiles } from "../../resources/files/schema";
import { text, controlCharacter, ip, oneOf, port, rejectInput } from "../../engine/lifecycle/schema";

const expectedMainValue = `a string, a number, true or false, a list of strings, null, or { perNode: { NODE: value } }`;

const mainError = { error: `must be ${expectedMainValue}, without line breaks` };

// For a union, zod reports the error of the member whose type matches, so this member needs the message too.
const oneLine = z.string().refine((value) => !controlCharacter.test(value), mainError);

const plainMainValue = z.union([oneLine, z.number(), z.boolean(), z.array(oneLine), z.null()], mainError);

const mainValue = z.union(
  [plainMainValue, z.strictObject({ perNode: z.record(z.string(), plainMainValue) })],
  mainError,
);

const parameter = text(`the name of a parameter of main.cf, such as "relayhost"`, (value) =>
  /^[A-Za-z0-9_.-]+$/.test(value),
);

const masterKey = text(`a service and its type, such as "submission/inet"`, (value) =>
  /^[^\s/#]+\/(inet|unix|unix-dgram|fifo|pass)$/.test(value),
);

const invalidMasterMessage = `must be the fields after the type, such as "n - y - - smtpd", or null`;

/**
 * Returns why the fields of a master.cf service are invalid, or undefined if they are valid. They may have continuation
 * lines, comment lines and blank lines, as in master(5).
 */
function findMasterProblem(value: string): string | undefined {
  const lines = value
    .split(/\r?\n/)
    .map((line, index) => ({ line, number: index + 1 }))
    .filter(({ line }) => !/^[ \t]*(#|$)/.test(line));
  const unindented = lines.slice(1).find(({ line }) => !/^[ \t]/.test(line));
  if (unindented)
    return `would begin another service in line ${unindented.number}: indent that line, or declare that service under its own key`;
  const fields = lines.map(({ line }) => line.replaceAll("\t", " ")).join("");
  return !controlCharacter.test(fields) && /^\s*([yn-]\s+){3}\S+\s+\S+\s+\S/.test(fields)
    ? undefined
    : invalidMasterMessage;
}

const masterFields = z
  .string({ error: invalidMasterMessage })
  .superRefine((value, context) => {
    const message = findMasterProblem(value);
    if (message) context.addIssue({ code: "custom", message });
  })
  .nullable();

const mapType = text(`a map type, such as "lmdb"`, (value) => /^[a-z][a-z0-9]*$/.test(value));

const map = file
  .extend({ content: content.optional(), path: z.string().optional(), type: mapType.optional() })
  // `withTableDigests` sets these.
  .extend({ format: z.string().optional(), sha256: z.string().optional(), problem: z.string().optional() })
  .superRefine((given, context) => {
    if (given.content === undefined && given.path === undefined)
      rejectInput(context, ["content"], `is missing: it must be the text of the file, unless "path" names that file`);
    else if (given.content !== undefined && given.path !== undefined)
      rejectInput(context, ["path"], `contradicts "content": remove one of the two`);
    else if (given.problem !== undefined) rejectInput(context, ["path"], `cannot be used: ${given.problem}`);
  });

const tls = z.strictObject({ key: content, cert: content }).superRefine(({ key, cert }, context) => {
  const problem = findTlsProblem(normalizePem(key), normalizePem(cert));
  if (problem) rejectInput(context, [problem.path], problem.message);
});

/** These become parts of SMTP commands. */
const isWord = (value: string): boolean => /^[^\s\p{Cc}<>]{1,254}$/u.test(value);
const mailAddress = `an address without angle brackets, such as "someone@example.org"`;

const expectation = z
  .strictObject({
    client: ip,
    sender: text(`${mailAddress}, or ""`, (value) => value === "" || isWord(value)),
    recipient: text(mailAddress, isWord),
    result: oneOf(["accepted", "refused"]),
    login: text("the name of a user, without its password", isWord).optional(),
    port: port.optional(),
    nextHop: text(`a next hop or a transport, such as "[smtp.example.net]:587"`, (value) =>
      /^[^\p{Cc}]{1,254}$/u.test(value),
    ).optional(),
  })
  .superRefine(({ result, nextHop }, context) => {
    if (result === "refused" && nextHop !== undefined)
      rejectInput(context, ["nextHop"], `cannot be set for mail that is refused: remove it, or expect "accepted"`);
  });

const mostExpectations = 200;

const harm = text(`a name that a refused change has printed, such as "open-relay-1a2b3c4d"`, (value) =>
  /^(open-relay|lost-recipients|next-hop)-[\da-f]{8}$/.test(value),
);

export const postfixSchema = {
  main: z.record(parameter, mainValue).optional(),
  master: z.record(masterKey, masterFields).optional(),
  maps: namedFiles(map).optional(),
  tls: tls.optional(),
  files: namedFiles(file).optional(),
  expect: z
    .array(expectation)
    .max(mostExpectations, { error: `must have at most ${mostExpectations} entries` })
    .optional(),
  accept: z.array(harm).optional(),
};

type PostfixInputs = z.output<z.ZodObject<typeof postfixSchema>>;

/** Returns the path of each declared file, together with the input that declares it. */
function declaredFiles(
  folder: string,
  { main, master, maps = {}, tls, files = {} }: PostfixInputs,
): { path: string; place: string[] }[] {
  const standardPaths = postfixFilePaths(folder);
  const filesOfInput = (input: string, names: readonly string[]) =>
    names.map((name) => ({ path: resolvePostfixPath(folder, name), place: [input, name] }));
  return [
    // `tls` also changes main.cf, to set the certificate's parameters.
    ...(main || tls ? [{ path: standardPaths.main, place: [main ? "main" : "tls"] }] : []),
    ...(master ? [{ path: standardPaths.master, place: ["master"] }] : []),
    ...(tls
      ? [
          { path: standardPaths.key, place: ["tls", "key"] },
          { path: standardPaths.cert, place: ["tls", "cert"] },
        ]
      : []),
    ...filesOfInput("maps", Object.keys(maps)),
    ...filesOfInput("files", Object.keys(files)),
  ];
}

/**
 * Adds a validation issue if two inputs declare the same file. One content would overwrite the other, and every refresh
 * would report drift.
 */
export function checkDuplicateFiles(folder: string, inputs: PostfixInputs, context: z.RefinementCtx): void {
  const inputsByPath = new Map<string, string>();
  for (const { path, place } of declaredFiles(folder, inputs)) {
    const firstInput = inputsByPath.get(path);
    if (firstInput === undefined) inputsByPath.set(path, place.join("."));
    else rejectInput(context, place, `is the same file as ${firstInput}: declare it in one place`);
  }
}
