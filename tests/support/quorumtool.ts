/** The output of `corosync-quorumtool -s` on the nodes of a cluster in memory. */

export interface Membership {
  /** The nodes on which corosync runs. */
  readonly members: readonly string[];
  /** The number of nodes in corosync.conf. The default is that of the members. */
  readonly nodeCount?: number;
  /** The nodes to which a quorum device gives its one vote. Undefined if there is no device. */
  readonly deviceVoters?: readonly string[] | undefined;
  readonly isTwoNode?: boolean;
}

/** Returns what the node `local` prints. It does not know that another node has lost the vote of the device. */
export function quorumtoolOn(
  local: string,
  { members, nodeCount = members.length, deviceVoters, isTwoNode }: Membership,
): string {
  const hasVote = deviceVoters?.includes(local) === true;
  const expected = nodeCount + (deviceVoters ? 1 : 0);
  const total = members.length + (hasVote ? 1 : 0);
  const needed = isTwoNode ? 1 : Math.floor(expected / 2) + 1;
  const stateOf = (name: string) => (name === local && !hasVote ? "         NR" : "    A,V,NMW");
  const rows = members.map(
    (name, index) =>
      `         ${index + 1}          1${deviceVoters ? stateOf(name) : ""} ${name}${name === local ? " (local)" : ""}`,
  );
  const deviceRow = `         0          ${hasVote ? "1            Qdevice" : "0            Qdevice (votes 1)"}`;
  return `Quorum information
------------------
Nodes:            ${members.length}
Quorate:          ${total >= needed ? "Yes" : "No"}

Votequorum information
----------------------
Expected votes:   ${expected}
Highest expected: ${expected}
Total votes:      ${total}
Quorum:           ${needed}
Flags:            ${total >= needed ? "Quorate " : ""}${hasVote ? "Qdevice " : ""}

Membership information
----------------------
    Nodeid      Votes${deviceVoters ? "    Qdevice" : ""} Name
${[...rows, ...(deviceVoters ? [deviceRow] : [])].join("\n")}
`;
}
