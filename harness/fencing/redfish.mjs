// The part of a BMC's Redfish API that fence_redfish uses. See power.ts.
// Usage: redfish.mjs FOLDER NODE ADDRESS. While the file FOLDER/NODE.hangs exists, no request gets an answer.
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:https";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { URL } from "node:url";

const [folder, node, address] = process.argv.slice(2);

const pem = (kind) => readFileSync(new URL(`../certificates/mail.${kind}.pem`, import.meta.url));

const system = "/redfish/v1/Systems/1";

const pages = {
  "/redfish/v1": () => ({ Systems: { "@odata.id": "/redfish/v1/Systems" } }),
  "/redfish/v1/Systems": () => ({ Members: [{ "@odata.id": system }] }),
  [system]: () => ({
    PowerState: readFileSync(join(folder, node), "utf8").trim() === "1" ? "On" : "Off",
    Actions: { "#ComputerSystem.Reset": { target: `${system}/reset` } },
  }),
};

createServer({ key: pem("key"), cert: pem("cert"), requestTimeout: 0 }, async (request, response) => {
  if (existsSync(join(folder, `${node}.hangs`))) return;
  if (request.method === "POST") console.error(`switch ${node} ${(await json(request)).ResetType === "On" ? 1 : 0}`);
  response.end(JSON.stringify(pages[request.url]?.() ?? {}));
}).listen(443, address);
