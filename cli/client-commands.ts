import type { Command } from "commander";
import { version } from "../node/base/version.ts";
import { addBench } from "./commands/bench.ts";
import { addCat } from "./commands/cat.ts";
import { addCheck } from "./commands/check.ts";
import { addClient } from "./commands/client.ts";
import { addCompletion } from "./commands/completion.ts";
import { addCp } from "./commands/cp.ts";
import { addDev } from "./commands/dev.ts";
import { addDu } from "./commands/du.ts";
import { addGet } from "./commands/get.ts";
import { addHistory } from "./commands/history.ts";
import { addInit } from "./commands/init.ts";
import { addKey } from "./commands/key.ts";
import { addLeader } from "./commands/leader.ts";
import { addLogin } from "./commands/login.ts";
import { addLs } from "./commands/ls.ts";
import { addMv } from "./commands/mv.ts";
import { addNode } from "./commands/node.ts";
import { addProfile } from "./commands/profile.ts";
import { addPublish, addUnpublish } from "./commands/publish.ts";
import { addPut } from "./commands/put.ts";
import { addReplicas } from "./commands/replicas.ts";
import { addRevert } from "./commands/revert.ts";
import { addRm } from "./commands/rm.ts";
import { addRule } from "./commands/rule.ts";
import { addShare } from "./commands/share.ts";
import { addStat } from "./commands/stat.ts";
import { addStatus } from "./commands/status.ts";
import { addSync } from "./commands/sync.ts";
import { addWhatIf } from "./commands/what-if.ts";
import { exitCodes } from "./exit-codes.ts";
import { withOptionRules } from "./option-rules.ts";

/** The groups of commands in the help. */
const helpGroups: Readonly<Record<string, readonly ((program: Command) => void)[]>> = {
  "Files:": [
    addPut,
    addGet,
    addSync,
    addCat,
    addLs,
    addDu,
    addStat,
    addMv,
    addCp,
    addRm,
    addHistory,
    addRevert,
    addReplicas,
    addRule,
    addShare,
    addPublish,
    addUnpublish,
    addCheck,
  ],
  "Access:": [addLogin, addProfile, addKey],
  "Cluster:": [addStatus, addWhatIf, addNode, addLeader, addClient, addBench],
  "On this machine:": [addDev, addInit, addCompletion],
};

/** Adds every command that speaks to a cluster as a client or an operator. */
export function addClientCommands(program: Command): void {
  for (const [title, commands] of Object.entries(helpGroups)) {
    program.commandsGroup(title);
    for (const add of commands) add(program);
  }
  withOptionRules(program.version(version), { "--version": "always" });
  program.addHelpText("after", () => {
    const lines = Object.values(exitCodes).map(({ code, meaning }) => `  ${String(code).padEnd(5)}${meaning}`);
    return `\nExit codes:\n${lines.join("\n")}\n\nWithout a command, on a terminal: a menu.`;
  });
}
