import type { FakeCluster } from "../pacemaker/transaction/fakeCluster";

/** Has a resource seem to run on node-02 for as long as it is to stop. Returns what ends that. */
export function stopsSlowly(cluster: FakeCluster, id: string): () => void {
  let isSlow = true;
  const isStopping = () => cluster.primitive(id)?.meta["target-role"] === "Stopped";
  const stopped = new RegExp(`(<resource id="${id}"[^>]* role=)"Stopped" active="false"([^>]*>)`);
  for (const node of cluster.nodes)
    node.answer = async (argv, options) => {
      if (!argv[0]?.endsWith("crm_mon") || !isSlow || !isStopping()) return undefined;
      const result = await cluster.run(node, argv, options);
      const running = '$1"Started" active="true"$2<node name="node-02"/>';
      return { ...result, stdout: result.stdout.replace(stopped, running) };
    };
  return () => (isSlow = false);
}
