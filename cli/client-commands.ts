/**
 * Registers every `deposito` command except those that run on a node's own data (see `program.ts`), and groups them for
 * `--help`.
 */

import type { Command } from "commander";
import { version } from "../node/base/version.ts";
import { exitCodes } from "../node/process/exit-codes.ts";
import { addGroup } from "./commands/access/group.ts";
import { addKey } from "./commands/access/key.ts";
import { addLogin } from "./commands/access/login.ts";
import { addPolicy } from "./commands/access/policy.ts";
import { addProfile } from "./commands/access/profile.ts";
import { addUser } from "./commands/access/user.ts";
import { addBench } from "./commands/cluster/bench.ts";
import { addClient } from "./commands/cluster/client.ts";
import { addEncryption } from "./commands/cluster/encryption.ts";
import { addInvite } from "./commands/cluster/invite.ts";
import { addLeader } from "./commands/cluster/leader.ts";
import { addNode } from "./commands/cluster/node.ts";
import { addNotify } from "./commands/cluster/notify.ts";
import { addRemote } from "./commands/cluster/remote.ts";
import { addSettings } from "./commands/cluster/settings.ts";
import { addStatus } from "./commands/cluster/status.ts";
import { addTrace } from "./commands/cluster/trace.ts";
import { addWebhook } from "./commands/cluster/webhook.ts";
import { addWhatIf } from "./commands/cluster/what-if.ts";
import { addBucket, addMb, addRb } from "./commands/files/buckets.ts";
import { addCat } from "./commands/files/cat.ts";
import { addCheck } from "./commands/files/check.ts";
import { addCp } from "./commands/files/cp.ts";
import { addDu } from "./commands/files/du.ts";
import { addGet } from "./commands/files/get.ts";
import { addHistory } from "./commands/files/history.ts";
import { addLs } from "./commands/files/ls.ts";
import { addMv } from "./commands/files/mv.ts";
import { addPublish, addUnpublish } from "./commands/files/publish.ts";
import { addPurge } from "./commands/files/purge-versions.ts";
import { addPut } from "./commands/files/put.ts";
import { addReplicas } from "./commands/files/replicas.ts";
import { addRevert } from "./commands/files/revert.ts";
import { addRm } from "./commands/files/rm.ts";
import { addRule } from "./commands/files/rule.ts";
import { addShare } from "./commands/files/share.ts";
import { addStat } from "./commands/files/stat.ts";
import { addSync } from "./commands/files/sync.ts";
import { addUndelete } from "./commands/files/undelete.ts";
import { addWatch } from "./commands/files/watch.ts";
import { addCompletion } from "./commands/machine/completion.ts";
import { addDev } from "./commands/machine/dev.ts";
import { addInit } from "./commands/machine/init.ts";
import { addReset } from "./commands/machine/reset.ts";
import { withOptionRules } from "./options/option-rules.ts";

/** These follow `server` under the first heading of `--help`. */
const everydayCommands = [addLogin, addPut, addGet, addLs, addRm, addSync, addReplicas, addStatus];

/** The commands under each further heading, in display order. */
const helpGroups: Readonly<Record<string, readonly ((program: Command) => void)[]>> = {
  "Files:": [
    addCat,
    addDu,
    addWatch,
    addStat,
    addMv,
    addCp,
    addMb,
    addRb,
    addBucket,
    addHistory,
    addUndelete,
    addRevert,
    addPurge,
    addRule,
    addShare,
    addPublish,
    addUnpublish,
    addCheck,
  ],
  "Access:": [addProfile, addUser, addGroup, addPolicy, addKey],
  "Cluster:": [
    addTrace,
    addWhatIf,
    addInvite,
    addNode,
    addRemote,
    addNotify,
    addWebhook,
    addLeader,
    addSettings,
    addEncryption,
    addClient,
    addBench,
  ],
  "On this machine:": [addDev, addInit, addReset, addCompletion],
};

/** Adds the client and operator commands, and appends the exit codes to the help. */
export function addClientCommands(program: Command): void {
  for (const add of everydayCommands) add(program);
  for (const [title, commands] of Object.entries(helpGroups)) {
    program.commandsGroup(title);
    for (const add of commands) add(program);
  }
  withOptionRules(program.version(version), { "--version": "always" });
  program.addHelpText("after", () => {
    const lines = Object.values(exitCodes).map(({ code, meaning }) => `  ${String(code).padEnd(5)}${meaning}`);
    return `\nExit codes:\n${lines.join("\n")}\n\nRun deposito without a command in a terminal to open an interactive menu.`;
  });
}
