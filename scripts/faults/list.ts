/** One-line faults that a maintainer could commit and that would harm a user. The tests should detect each of them. */

export interface Fault {
  readonly name: string;
  /** What goes wrong for a user. */
  readonly harm: string;
  /** The path from the root of the repository. */
  readonly file: string;
  /** Text that occurs exactly once in the file. */
  readonly text: string;
  /** What takes the place of `text`. The result compiles. */
  readonly replacement: string;
  /** The fast test files on the fault's subject, cheapest first. They run until one of them fails. */
  readonly tests: readonly string[];
}

export const faults: readonly Fault[] = [
  {
    name: "deletion-not-last",
    harm: "A deletion is not ordered last in its batch, so a hold on the resource is refused and the batch is split.",
    file: "provider/src/engine/changes/delete.ts",
    text: "...asResourceDeletion([",
    replacement: "...((commands: ReturnType<typeof asResourceDeletion>) => commands)([",
    tests: ["tests/resources/replace.test.ts"],
  },
  {
    name: "later-members-start-during-replacement",
    harm: "While an address is replaced, the service after it in the group starts without an address.",
    file: "provider/src/engine/changes/delete.ts",
    text: "hadLaterMembers && !isBeingReplaced",
    replacement: "hadLaterMembers",
    tests: ["tests/resources/replace.test.ts"],
  },
  {
    name: "delete-order-reversed",
    harm: "A destroy takes an address down before the service that is ordered after it has stopped.",
    file: "provider/src/engine/session/journal/removals.ts",
    text: "this.orders.some(([first]) => first === id)",
    replacement: "this.orders.some(([, then]) => then === id)",
    tests: ["tests/resources/stopOrder.test.ts"],
  },
  {
    name: "colocated-dependent-not-held",
    harm: "A resource with a mandatory colocation starts on its own while the resource that it needs is replaced.",
    file: "provider/src/engine/changes/marks/holdDependents.ts",
    text: "score >= infinityScore",
    replacement: "score > infinityScore",
    tests: ["tests/resources/replace.test.ts"],
  },
  {
    name: "stop-waits-for-any",
    harm: "A change goes on as soon as one of several resources has stopped, while the others still run.",
    file: "provider/src/engine/changes/stop.ts",
    text: "hasStopped(status, cib, id)).every(Boolean)",
    replacement: "hasStopped(status, cib, id)).some(Boolean)",
    tests: ["tests/resources/stopOrder.test.ts"],
  },
  {
    name: "rollback-deletes-adopted",
    harm: "A rollback deletes a resource that existed before Pulumi adopted it.",
    file: "provider/src/engine/handlers/apply.ts",
    text: "applied.existed ? { stoppedBefore } : { rollBack }",
    replacement: "applied.existed ? { stoppedBefore, rollBack } : { rollBack }",
    tests: ["tests/resources/members.test.ts"],
  },
  {
    name: "failed-change-stored-as-complete",
    harm: "After a resource has failed to start, the next `pulumi up` reports no change and leaves it down.",
    file: "provider/src/engine/handlers/apply.ts",
    text: "...state, [incomplete]: true, __provider",
    replacement: "...state, __provider",
    tests: ["tests/resources/handlers.test.ts"],
  },
  {
    name: "rename-deletes-resource",
    harm: "Renaming a resource in the program deletes the running resource from the cluster.",
    file: "provider/src/engine/handlers/delete.ts",
    text: "if (await isRenamed(context, state)) return",
    replacement: "if ((await isRenamed(context, state)) && !context.urn) return",
    tests: ["tests/resources/renamed.test.ts"],
  },
  {
    name: "unreachable-read-as-gone",
    harm: "A refresh that cannot reach the cluster removes its resources from the state.",
    file: "provider/src/engine/handlers/handlers.ts",
    text: "throw withAccessAdvice(error, session, state);",
    replacement: "return void withAccessAdvice(error, session, state);",
    tests: ["tests/resources/handlers.test.ts"],
  },
  {
    name: "stale-diff-pushed",
    harm: "A diff is pushed again after another writer has changed the same section, and overwrites that change.",
    file: "provider/src/pacemaker/transaction/transact.ts",
    text: "sectionsRelevantToDiff(plannedCib, diff)",
    replacement: "sectionsRelevantToDiff(currentCib, diff)",
    tests: ["tests/pacemaker/transaction/transact.test.ts"],
  },
  {
    name: "unknown-outcome-rolled-back",
    harm: "After a lost connection, the work on a unit is undone although Pacemaker may already manage it.",
    file: "provider/src/pacemaker/transaction/plan.ts",
    text: 'kind === "unknown-outcome"',
    replacement: 'kind === "timeout"',
    tests: ["tests/resources/unitRestoration.test.ts"],
  },
  {
    name: "one-need-suffices",
    harm: "A group or a constraint joins a transaction when only one of the resources that it names is created.",
    file: "provider/src/pacemaker/transaction/batchPlan.ts",
    text: ".every((id) => createdIds.has(id))",
    replacement: ".every((_, __, ids) => ids.some((id) => createdIds.has(id)))",
    tests: ["tests/pacemaker/transaction/dependentChanges.test.ts"],
  },
  {
    name: "limits-of-others-ignored",
    harm: "A change to a resource without maxDisruption restarts another resource that forbids it.",
    file: "provider/src/engine/preview/disruption/preApplyGate.ts",
    text: "limitsOfOtherResources(session, [resourceId]).length > 0",
    replacement: "limitsOfOtherResources(session, [resourceId]).length > 1",
    tests: ["tests/resources/gate.test.ts"],
  },
  {
    name: "limit-omits-members",
    harm: "The maxDisruption of a group does not protect its members from a change to another resource.",
    file: "provider/src/engine/preview/disruption/violations.ts",
    text: "[resourceId, resource, members, clonedMembers].flat()",
    replacement: "[resourceId, resource, resource && members, clonedMembers].flat()",
    tests: ["tests/resources/gate.test.ts"],
  },
  {
    name: "changed-secret-looks-unchanged",
    harm: "The preview command shows no restart for a changed secret option, and `pulumi up` then restarts the resource.",
    file: "provider/src/engine/preview/secrets.ts",
    text: '"[another secret]"',
    replacement: "secretPlaceholder",
    tests: ["tests/resources/changedSecrets.test.ts"],
  },
  {
    name: "mail-of-stopped-node-stranded",
    harm: "Postfix is deleted although a node on which it is stopped still has queued mail.",
    file: "provider/src/mail/queues/strandedMail.ts",
    text: "isAffected(node, queue) && countQueuedMessages(queue) > 0",
    replacement: "isAffected(node, queue) && queue.runs && countQueuedMessages(queue) > 0",
    tests: ["tests/resources/members.test.ts"],
  },
  {
    name: "drain-sends-from-other-address",
    harm: "A drain sends mail from the node's own address instead of the floating one, and the recipient may bounce it.",
    file: "provider/src/node/pulumi_pacemaker/shell/drainConfig.sh",
    text: "enforce smtp_bind_address_enforce yes",
    replacement: ":",
    tests: ["tests/mail/postfix/queues.test.ts"],
  },
  {
    name: "half-of-the-votes-is-quorum",
    harm: "A change of the nodes is allowed with exactly half of the votes, so the cluster loses quorum and stops all services.",
    file: "provider/src/machines/formation/plan/steps.ts",
    text: "Math.floor(expected / 2) + 1",
    replacement: "Math.ceil(expected / 2)",
    tests: ["tests/machines/formation/steps.test.ts"],
  },
  {
    name: "cluster-with-resources-destroyed",
    harm: "Deleting a Cluster takes it down although it still runs a resource of another stack.",
    file: "provider/src/machines/formation/destroy.ts",
    text: "resources.size > 0",
    replacement: "resources.size > 1",
    tests: ["tests/machines/formation/operations.test.ts"],
  },
  {
    name: "operator-maintenance-ended",
    harm: "A restart of corosync ends a maintenance mode that an operator had turned on.",
    file: "provider/src/machines/formation/restart.ts",
    text: "status.maintenance ? [] :",
    replacement: "status.maintenance ? addClusterMark(cib, maintenanceMark) :",
    tests: ["tests/machines/formation/operations.test.ts"],
  },
];
