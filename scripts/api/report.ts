/** The public API of the built package, as API Extractor reports it. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  Extractor,
  ExtractorConfig,
  ExtractorLogLevel,
} from "@microsoft/api-extractor";

export interface EntryPoint {
  /** The name that a program imports. */
  readonly name: string;
  /** Its declaration file, relative to the package. */
  readonly types: string;
  /** Its committed report, relative to the repository. */
  readonly report: string;
}

export const entryPoints: readonly EntryPoint[] = [
  {
    name: "pulumi-pacemaker",
    types: "dist/index.d.ts",
    report: "api/index.api.md",
  },
  {
    name: "pulumi-pacemaker/provider",
    types: "dist/provider.d.ts",
    report: "api/provider.api.md",
  },
];

/**
 * Returns the text of an entry point's report.
 *
 * @param root the folder that has package.json, dist/ and node_modules
 */
export function apiReport(root: string, entryPoint: EntryPoint): string {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-api-"));
  try {
    const problems: string[] = [];
    const { succeeded } = Extractor.invoke(
      extractorConfig(root, entryPoint, folder),
      {
        localBuild: true,
        messageCallback: (message) => {
          message.handled = true;
          if (message.logLevel === ExtractorLogLevel.Error)
            problems.push(message.formatMessageWithLocation(root));
        },
      },
    );
    if (!succeeded)
      throw new Error(
        `API Extractor failed on ${entryPoint.types}:\n${problems.join("\n")}`,
      );
    return readFileSync(join(folder, "report.api.md"), "utf8");
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function extractorConfig(
  root: string,
  { types }: EntryPoint,
  outputFolder: string,
): ExtractorConfig {
  const entryFile = join(root, types);
  return ExtractorConfig.prepare({
    configObjectFullPath: undefined,
    packageJsonFullPath: join(root, "package.json"),
    configObject: {
      projectFolder: root,
      mainEntryPointFilePath: entryFile,
      newlineKind: "lf",
      compiler: {
        overrideTsconfig: {
          compilerOptions: {
            target: "ES2021",
            module: "Node16",
            lib: ["ES2023"],
            types: ["node"],
            strict: true,
            skipLibCheck: true,
          },
          files: [entryFile],
        },
      },
      apiReport: {
        enabled: true,
        reportFileName: "report",
        reportFolder: outputFolder,
        reportTempFolder: join(outputFolder, "temp"),
        // Many inputs and outputs are declared by types that the package does not export by name.
        includeForgottenExports: true,
      },
      messages: {
        compilerMessageReporting: {
          default: { logLevel: ExtractorLogLevel.Error },
        },
        // The package uses neither release tags nor the strict TSDoc syntax.
        extractorMessageReporting: {
          default: { logLevel: ExtractorLogLevel.None },
        },
        tsdocMessageReporting: {
          default: { logLevel: ExtractorLogLevel.None },
        },
      },
    },
  });
}
