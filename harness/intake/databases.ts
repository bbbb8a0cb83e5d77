/**
 * Debian's PostgreSQL and MariaDB on the nodes of a lab, with the tables of the site. Over the socket, only the system
 * user postfix can log in, by peer authentication. Over TCP, the user `lookup` logs in with a password.
 */
import { execOnNode, type Lab } from "../../lab";
import { installPackage } from "../cluster/packages";
import { sh } from "../postfix/stack";
import { addSharedMachines } from "./network";
import { writeFile } from "./nodes";
import {
  addressOf,
  allServers,
  databaseSockets,
  endpointOf,
  isShared,
  nodesOf,
  serverFolder,
  writeUnit,
  type Server,
  type ServerPlace,
} from "./servers";
import { tables, type TableName } from "./site";

export const engines = ["pgsql", "mysql"] as const;
/** Postfix's name for the type of table. */
export type Engine = (typeof engines)[number];

const password = "only-in-the-lab";

/** Returns the lines of the file that a `pgsql:` or `mysql:` table names. */
export function databaseTable(engine: Engine, name: TableName, hosts: "socket" | readonly ServerPlace[]): string[] {
  const overTcp = (place: ServerPlace): string => `inet:${endpointOf({ kind: engine, place })}`;
  const login =
    hosts === "socket"
      ? [`hosts = unix:${databaseSockets[engine]}`, "user = postfix"]
      : [`hosts = ${hosts.map(overTcp).join(" ")}`, "user = lookup", `password = ${password}`];
  return [...login, "dbname = mail", `query = SELECT result FROM entries WHERE map = '${name}' AND pattern = '%s'`];
}

const rows = Object.entries(tables).flatMap(([name, entries]) =>
  Object.entries(entries).map(([key, value]) => `('${name}', '${key}', '${value}')`),
);
const fillTables = [
  "CREATE TABLE entries (map varchar(99), pattern varchar(99), result varchar(99));",
  `INSERT INTO entries VALUES ${rows.join(", ")};`,
];

interface Recipe {
  readonly packages: readonly string[];
  /** Returns a script that makes a data folder. */
  initialize(folder: string): string;
  unit(server: Server, folder: string): string[];
}

const postgres = `${serverFolder}/postgres`;

const recipes: Readonly<Record<Engine, Recipe>> = {
  pgsql: {
    packages: ["postgresql", "postfix-pgsql"],
    initialize: (folder) => `systemctl disable --now postgresql
      ln -sfn /usr/lib/postgresql/*/bin ${postgres}
      install -d -o postgres ${folder}; cd /
      runuser -u postgres -- ${postgres}/initdb --no-sync --wal-segsize=1 -E UTF8 ${folder}
      echo 'CREATE DATABASE mail' | runuser -u postgres -- ${postgres}/postgres --single -F -D ${folder} postgres
      ${writeFile(
        `${folder}.sql`,
        ...fillTables,
        `SET password_encryption = md5; CREATE USER postfix; CREATE USER lookup PASSWORD '${password}';`,
        "GRANT SELECT ON entries TO postfix, lookup;",
      )}
      runuser -u postgres -- ${postgres}/postgres --single -F -c exit_on_error=on -D ${folder} mail <${folder}.sql
      ${writeFile(`${folder}/pg_hba.conf`, "local all all peer", "host all lookup all md5")}`,
    unit: (server, folder) => [
      "User=postgres",
      "KillMode=mixed",
      "KillSignal=SIGINT",
      `ExecStart=${postgres}/postgres -D ${folder} -F -h ${addressOf(server)} -k ${isShared(server) ? folder : databaseSockets.pgsql} ` +
        "-c shared_buffers=2MB -c autovacuum=off -c dynamic_shared_memory_type=mmap",
    ],
  },
  mysql: {
    packages: ["mariadb-server-core", "mariadb-client-core", "postfix-mysql"],
    initialize: (folder) => `id mysql || useradd --system mysql
      ${writeFile(
        `${folder}.sql`,
        "FLUSH PRIVILEGES;",
        "CREATE DATABASE mail;",
        "USE mail;",
        ...fillTables,
        "CREATE USER postfix@localhost IDENTIFIED VIA unix_socket;",
        `CREATE USER lookup IDENTIFIED BY '${password}';`,
        "GRANT SELECT ON mail.* TO postfix@localhost, lookup;",
      )}
      mariadb-install-db --no-defaults --user=mysql --datadir=${folder} --skip-test-db --force --extra-file=${folder}.sql \\
        --innodb-log-file-size=4M --innodb-buffer-pool-size=8M --default-storage-engine=Aria`,
    unit: (server, folder) => [
      "User=mysql",
      ...(isShared(server) ? [] : ["RuntimeDirectory=mysqld"]),
      `ExecStart=/usr/sbin/mariadbd --no-defaults --datadir=${folder} --bind-address=${addressOf(server)} ` +
        `--socket=${isShared(server) ? `${folder}/socket` : databaseSockets.mysql} --skip-name-resolve --skip-ssl ` +
        "--skip-innodb --default-storage-engine=Aria --aria-pagecache-buffer-size=1M --key-buffer-size=64K",
    ],
  },
};

/** Installs a database and Postfix's client for it, and starts nothing. A second call takes no time. */
export async function installDatabase(lab: Lab, engine: Engine): Promise<void> {
  await addSharedMachines(lab);
  await Promise.all(lab.nodes.map(({ name }) => installOnNode(lab, name, engine)));
}

async function installOnNode(lab: Lab, node: string, engine: Engine): Promise<void> {
  const recipe = recipes[engine];
  const template = `${serverFolder}/${engine}`;
  if ((await execOnNode(lab, node, ["test", "-e", `${template}.installed`])).code !== 0) {
    const instances = allServers
      .filter((server) => server.kind === engine && nodesOf(lab, server).includes(node))
      .map((server) => {
        const folder = `${template}-${server.place}`;
        return `cp -a ${template} ${folder}; ${writeUnit(server, ...recipe.unit(server, folder))}`;
      });
    const noMainCluster = writeFile("/etc/postgresql-common/createcluster.d/soak.conf", "create_main_cluster = false");
    await sh(lab, node, `mkdir -p ${serverFolder}; rm -rf ${template}*; ${engine === "pgsql" ? noMainCluster : ""}`);
    const then = [recipe.initialize(template), ...instances, "systemctl daemon-reload", `touch ${template}.installed`];
    await installPackage(lab, node, recipe.packages, then.join("\n"));
  }
  // A reset of the lab removes the line that the package has added.
  const line = `${engine} postfix-${engine}.so dict_${engine}_open`;
  await sh(lab, node, `postconf -m | grep -qx ${engine} || echo ${line} >>/etc/postfix/dynamicmaps.cf`);
}
