import type { Connection } from "../../provider/src/common/connection";

/** A connection through as many jump hosts, all the same. By default nothing listens there. */
export function chainOf(jumpHosts: number, hop: Connection = { hosts: ["127.0.0.1"], port: 1 }): Connection {
  let connection = hop;
  for (let count = 0; count < jumpHosts; count++) connection = { ...hop, proxy: connection };
  return connection;
}

/** `chainOf` as JSON. JSON.stringify would overflow the stack. */
export const chainJson = (jumpHosts: number): string =>
  `{"hosts":["127.0.0.1"],"port":1,"proxy":`.repeat(jumpHosts) +
  `{"hosts":["127.0.0.1"],"port":1}` +
  "}".repeat(jumpHosts);

export const tooDeep =
  "is nested more than 16 deep: a connection can go through at most 16 jump hosts in a row. " +
  "List alternative jump hosts in the `hosts` of one proxy";
