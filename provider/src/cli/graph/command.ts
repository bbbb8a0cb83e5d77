/** `pulumi-pacemaker graph`: draws the cluster's nodes, resources and constraints as an SVG image. */
import { inspectCluster } from "../../inspect/diagnosis/inspectCluster";
import type { Connection } from "../../common/connection";
import { renderClusterGraph } from "./svg";
import { defineCommand, type Output, type Cli } from "../command";
import { connectionOptions, withConnection } from "../connection";
import { writeText } from "../files";

export const graphCommand = defineCommand({
  usage: "[--svg FILE] [CONNECTION]",
  help: `graph draws the cluster: a column for each node with the resources that run on it, and
arrows for the order and colocation constraints.

  --svg FILE           write the picture to FILE (default: standard output)
`,
  options: { ...connectionOptions, svg: { type: "string" } },
  run: ({ values, output, cli }) =>
    withConnection(cli, values, (connection) => writeGraph(cli, connection, values.svg, output)),
});

async function writeGraph(
  cli: Cli,
  connection: Connection,
  svgFile: string | undefined,
  { out }: Output,
): Promise<number> {
  const image = renderClusterGraph(await inspectCluster(cli.deployment.session(connection)));
  if (svgFile === undefined) out(image);
  else writeText(svgFile, image);
  return 0;
}
