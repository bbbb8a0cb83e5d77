/** A cluster with a mail service on new machines, which the rounds change. */
import { labDown, labUp, type Suite } from "../../lab";
import { long, namesOf, projectOf, shell } from "../../harness/formation/support";
import { banner, Prober, succeeded, whereAre, type Outcome, type Project } from "../../harness/cluster";
import { InProcessHost } from "../../harness/cluster/inProcess";
import type { Cleanup } from "../chaos/run";
import { observeCluster, takeSnapshot } from "./observe";
import { deviceMachine, serviceNode, sourceOf, type Program } from "./program";
import { validityOfChange } from "./validity";
import type { Evidence } from "./verdict";

export class Deployment {
  private constructor(
    readonly project: Project,
    /** The last program that was accepted. */
    public inEffect: Program,
  ) {}

  /** Replaces the lab with this name, and forms the program's cluster there. `cleanup` does not take the lab down. */
  static async form(name: string, suite: Suite, program: Program, cleanup: Cleanup): Promise<Deployment> {
    await labDown(name);
    const machines = await labUp({ suite, name, nodes: deviceMachine, stage: "installed" });
    const inProcess = new InProcessHost(machines, { keepsConnections: false });
    cleanup.context.after(() => inProcess.stop());
    const lab = { ...machines, inProcess };
    const project = await projectOf(cleanup.context, lab, sourceOf(program));
    succeeded(await project.up([], long));
    const home = namesOf(serviceNode)[0]!;
    if ((await whereAre(lab, ["smtp_ip", "smtp_service"])) !== home)
      await shell(
        lab,
        home,
        `crm_resource -r smtp_ip --move --node ${home}; crm_resource --wait; crm_resource -r smtp_ip --clear`,
      );
    await banner(lab, 30);
    return new Deployment(project, program);
  }

  /** Runs `pulumi up` while a client connects to the service, and then reads the machines. */
  async update(program: Program): Promise<{ outcome: Outcome; evidence: Evidence }> {
    const { lab } = this.project;
    const validity = validityOfChange(this.inEffect, program);
    const before = await takeSnapshot(lab);
    // A busy machine may delay Postfix's greeting, so the client has a long timeout.
    const prober = Prober.every(lab, 100, 10_000);
    try {
      await prober.answered();
      this.project.writeProgram(sourceOf(program));
      const outcome = await this.project.up([], long);
      const result = outcome.timedOut ? "timed out" : outcome.code === 0 ? "accepted" : "refused";
      if (result === "accepted") this.inEffect = program;
      const { inEffect } = this;
      const cluster = await observeCluster(lab, namesOf(...inEffect.nodes));
      const after = await takeSnapshot(lab);
      return { outcome, evidence: { validity, result, inEffect, before, after, cluster, answers: prober.answers } };
    } finally {
      await prober.stop();
    }
  }
}
