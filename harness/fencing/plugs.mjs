// A mock of the API that fence_docker uses, in which plug N is node-0N and plug 8 is off. See power.ts.
// Usage: plugs.mjs FOLDER ADDRESS PORT
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { createServer } from "node:https";
import { join } from "node:path";
import { URL } from "node:url";

const [folder, address, port] = process.argv.slice(2);

const pem = (kind) => readFileSync(new URL(`../certificates/mail.${kind}.pem`, import.meta.url));

createServer({ key: pem("key"), cert: pem("cert") }, (request, response) => {
  appendFileSync(join(folder, "requests"), `${request.socket.remoteAddress} ${request.url}\n`);
  const [, plug, action] = /containers\/(\d+)\/(\w+)$/.exec(request.url) ?? [];
  const file = join(folder, `node-0${plug}`);
  if (request.url.includes("containers/json")) return response.end("[]");
  if (!existsSync(file) && plug !== "8") return response.writeHead(404).end();
  if (action !== "json" && plug !== "8") console.error(`switch node-0${plug} ${action === "start" ? 1 : 0}`);
  response.end(JSON.stringify({ State: { Running: plug !== "8" && readFileSync(file, "utf8").trim() === "1" } }));
}).listen(Number(port), address);
