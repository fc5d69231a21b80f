// Preloaded into a node: the leader kills itself after the first command of each kind that the conversion proposes. A
// file next to the configuration records each kill.
import { existsSync, writeFileSync } from "node:fs";
import { ReplicatedCatalog } from "../../node/consensus/replicated-catalog.ts";

const kinds = ["raise-level", "migrate", "finish-migration", "count-files", "index-access"];
const configFile = process.argv[process.argv.indexOf("--config") + 1];
const { propose } = ReplicatedCatalog.prototype;

ReplicatedCatalog.prototype.propose = async function (proposal) {
  const outcome = await propose.call(this, proposal);
  const mark = `${configFile}.killed-after-${proposal.type}`;
  if (kinds.includes(proposal.type) && !existsSync(mark)) {
    writeFileSync(mark, "");
    process.kill(process.pid, "SIGKILL");
  }
  return outcome;
};
