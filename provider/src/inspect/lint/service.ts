/** The interface through which the service that a cluster runs, such as mail, takes part in the lint. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { JobResults, Jobs } from "./collect/jobs";
import type { LintEvidence, LintProblem, LintRules } from "./evidence";

/** A preview collects nothing, so the rules must also work on evidence that lacks the service's properties. */
export interface ServiceLint {
  /** Returns the properties that the service adds to the `LintEvidence`. It runs while the nodes are inspected. */
  collect(session: NodeClient, evidence: LintEvidence): Promise<object>;
  probe(session: NodeClient, evidence: LintEvidence, node: string): ServiceProbe;
  /** The rules on whether the service answers at its addresses. They follow the lint's own rules on addresses. */
  readonly addressRules: LintRules;
  /** The service's part of the rule "nodes-differ". */
  findDifferences(evidence: LintEvidence): readonly LintProblem[];
  readonly otherRules: LintRules;
}

/** The service's part of the inspection of one node. */
export interface ServiceProbe {
  /** They run in the same remote command as the lint's own jobs. */
  readonly jobs: Jobs;
  /** Returns the properties that the service adds to the `NodeSnapshot`. */
  read(results: JobResults): Promise<object>;
}
