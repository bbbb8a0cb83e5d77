import { X509Certificate, createPrivateKey } from "node:crypto";
import { z } from "zod";
import {
  postfixFilePaths,
  resolvePostfixPath,
} from "../../postfix/desiredFiles";
import { account, content, file, mode, namedFiles } from "./schema";
import { text } from "../../lifecycle/schema";

const control = /[\p{Cc}]/u;

const mainWords = `a text, a number, true or false, a list of texts, null, or { perNode: { NODE: value } }`;

const mainError = { error: `must be ${mainWords}, without line breaks` };

// Of a union, zod passes on what the part says that has the right type.
const oneLine = z.string().refine((value) => !control.test(value), mainError);

const single = z.union(
  [oneLine, z.number(), z.boolean(), z.array(oneLine), z.null()],
  mainError,
);

const mainValue = z.union(
  [single, z.strictObject({ perNode: z.record(z.string(), single) })],
  mainError,
);

const parameter = text(
  `the name of a parameter of main.cf, such as "relayhost"`,
  (value) => /^[A-Za-z0-9_.-]+$/.test(value),
);

const masterKey = text(
  `a service and its type, such as "submission/inet"`,
  (value) => /^[^\s/#]+\/(inet|unix|unix-dgram|fifo|pass)$/.test(value),
);

const masterWords = `must be the fields after the type, such as "n - y - - smtpd", or null`;

/** The fields may have continuation lines, comment lines and blank lines, as in master(5). */
function masterProblem(value: string): string | undefined {
  const lines = value
    .split(/\r?\n/)
    .map((line, index) => ({ line, number: index + 1 }))
    .filter(({ line }) => !/^[ \t]*(#|$)/.test(line));
  const unindented = lines.slice(1).find(({ line }) => !/^[ \t]/.test(line));
  if (unindented)
    return `would begin another service in line ${unindented.number}: indent that line, or declare that service under its own key`;
  const fields = lines.map(({ line }) => line.replaceAll("\t", " ")).join("");
  return !control.test(fields) && /^\s*([yn-]\s+){3}\S+\s+\S+\s+\S/.test(fields)
    ? undefined
    : masterWords;
}

const masterFields = z
  .string({ error: masterWords })
  .superRefine((value, context) => {
    const message = masterProblem(value);
    if (message) context.addIssue({ code: "custom", message });
  })
  .nullable();

const mapType = text(`a type of map such as "lmdb"`, (value) =>
  /^[a-z][a-z0-9]*$/.test(value),
);

const map = z.strictObject({
  content,
  type: mapType.optional(),
  owner: account.default("root"),
  group: account.default("postfix"),
  mode: mode.default("0640"),
});

const tls = z
  .strictObject({ key: content, cert: content })
  .superRefine(({ key, cert }, context) => {
    const problem = tlsProblem(key, cert);
    if (problem)
      context.addIssue({
        code: "custom",
        path: [problem.path],
        message: problem.message,
      });
  });

function tlsProblem(
  key: string,
  cert: string,
): { path: string; message: string } | undefined {
  // Everybody on a node may read the certificate, and the state has it as a plain text.
  if (/BEGIN [A-Z ]*PRIVATE KEY/.test(cert))
    return {
      path: "cert",
      message: "holds a private key: leave it out",
    };
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(cert);
  } catch {
    return {
      path: "cert",
      message: "holds no certificate in PEM that can be read",
    };
  }
  try {
    if (certificate.checkPrivateKey(createPrivateKey(key))) return undefined;
  } catch {
    return {
      path: "key",
      message:
        "holds no private key in PEM that can be read without a passphrase",
    };
  }
  return {
    path: "key",
    message: "is not the key of the first certificate in cert",
  };
}

export const postfixSchema = {
  main: z.record(parameter, mainValue).optional(),
  master: z.record(masterKey, masterFields).optional(),
  maps: namedFiles(map).optional(),
  tls: tls.optional(),
  files: namedFiles(file).optional(),
};

type PostfixInputs = z.output<z.ZodObject<typeof postfixSchema>>;

/** Each place of the inputs that declares a file, with the path of that. */
function declaredFiles(
  folder: string,
  { main, master, maps = {}, tls, files = {} }: PostfixInputs,
): { path: string; place: string[] }[] {
  const own = postfixFilePaths(folder);
  const named = (input: string, names: readonly string[]) =>
    names.map((name) => ({
      path: resolvePostfixPath(folder, name),
      place: [input, name],
    }));
  return [
    // The certificate's parameters are set in main.cf.
    ...(main || tls
      ? [{ path: own.main, place: [main ? "main" : "tls"] }]
      : []),
    ...(master ? [{ path: own.master, place: ["master"] }] : []),
    ...(tls
      ? [
          { path: own.key, place: ["tls", "key"] },
          { path: own.cert, place: ["tls", "cert"] },
        ]
      : []),
    ...named("maps", Object.keys(maps)),
    ...named("files", Object.keys(files)),
  ];
}

/** Of two texts for one file, one would be lost, and found to be missing by every refresh. */
export function refuseSameFile(
  folder: string,
  inputs: PostfixInputs,
  context: z.RefinementCtx,
): void {
  const places = new Map<string, string>();
  for (const { path, place } of declaredFiles(folder, inputs)) {
    const other = places.get(path);
    if (other === undefined) places.set(path, place.join("."));
    else
      context.addIssue({
        code: "custom",
        path: place,
        message: `is the same file as ${other}: declare it in one place`,
      });
  }
}
