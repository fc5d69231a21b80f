/**
 * Registers every `deposito` command except those that run on a node's own data (see `program.ts`), and groups them for
 * `deposito help all`.
 */

import type { Command } from "commander";
import { version } from "../node/base/version.ts";
import { everydayGroup } from "./help.ts";
import { withOptionRules } from "./options/option-rules.ts";

type LoadCommand = () => Promise<(program: Command) => void>;

/**
 * The commands under each heading of the help, by name and in display order. `program.ts` puts `server` at the top of
 * the first group.
 */
const helpGroups: Readonly<Record<string, Readonly<Record<string, LoadCommand>>>> = {
  [everydayGroup]: {
    login: async () => (await import("./commands/access/login.ts")).addLogin,
    put: async () => (await import("./commands/files/put.ts")).addPut,
    get: async () => (await import("./commands/files/get.ts")).addGet,
    ls: async () => (await import("./commands/files/ls.ts")).addLs,
    rm: async () => (await import("./commands/files/rm.ts")).addRm,
    sync: async () => (await import("./commands/files/sync.ts")).addSync,
    replicas: async () => (await import("./commands/files/replicas.ts")).addReplicas,
    status: async () => (await import("./commands/cluster/status.ts")).addStatus,
  },
  "Files:": {
    cat: async () => (await import("./commands/files/cat.ts")).addCat,
    find: async () => (await import("./commands/files/find.ts")).addFind,
    du: async () => (await import("./commands/files/du.ts")).addDu,
    watch: async () => (await import("./commands/files/watch.ts")).addWatch,
    stat: async () => (await import("./commands/files/stat.ts")).addStat,
    mv: async () => (await import("./commands/files/mv.ts")).addMv,
    cp: async () => (await import("./commands/files/cp.ts")).addCp,
    mb: async () => (await import("./commands/files/buckets.ts")).addMb,
    rb: async () => (await import("./commands/files/buckets.ts")).addRb,
    bucket: async () => (await import("./commands/files/buckets.ts")).addBucket,
    history: async () => (await import("./commands/files/history.ts")).addHistory,
    undelete: async () => (await import("./commands/files/undelete.ts")).addUndelete,
    revert: async () => (await import("./commands/files/revert.ts")).addRevert,
    purge: async () => (await import("./commands/files/purge-versions.ts")).addPurge,
    rule: async () => (await import("./commands/files/rule.ts")).addRule,
    share: async () => (await import("./commands/files/share.ts")).addShare,
    publish: async () => (await import("./commands/files/publish.ts")).addPublish,
    unpublish: async () => (await import("./commands/files/publish.ts")).addUnpublish,
    check: async () => (await import("./commands/files/check.ts")).addCheck,
  },
  "Access:": {
    profile: async () => (await import("./commands/access/profile.ts")).addProfile,
    user: async () => (await import("./commands/access/user.ts")).addUser,
    group: async () => (await import("./commands/access/group.ts")).addGroup,
    policy: async () => (await import("./commands/access/policy.ts")).addPolicy,
    key: async () => (await import("./commands/access/key.ts")).addKey,
  },
  "Cluster:": {
    trace: async () => (await import("./commands/cluster/trace.ts")).addTrace,
    "what-if": async () => (await import("./commands/cluster/what-if.ts")).addWhatIf,
    invite: async () => (await import("./commands/cluster/invite.ts")).addInvite,
    node: async () => (await import("./commands/cluster/node.ts")).addNode,
    remote: async () => (await import("./commands/cluster/remote.ts")).addRemote,
    notify: async () => (await import("./commands/cluster/notify.ts")).addNotify,
    webhook: async () => (await import("./commands/cluster/webhook.ts")).addWebhook,
    leader: async () => (await import("./commands/cluster/leader.ts")).addLeader,
    settings: async () => (await import("./commands/cluster/settings.ts")).addSettings,
    encryption: async () => (await import("./commands/cluster/encryption.ts")).addEncryption,
    client: async () => (await import("./commands/cluster/client.ts")).addClient,
    bench: async () => (await import("./commands/cluster/bench.ts")).addBench,
  },
  "On this machine:": {
    dev: async () => (await import("./commands/machine/dev.ts")).addDev,
    init: async () => (await import("./commands/machine/init.ts")).addInit,
    reset: async () => (await import("./commands/machine/reset.ts")).addReset,
    completion: async () => (await import("./commands/machine/completion.ts")).addCompletion,
  },
};

/**
 * Adds the client and operator commands. `first` is the first word of the command line. If it names a command, only
 * that one is added, because loading and declaring all of them takes longer than most take to run.
 */
export async function addClientCommands(program: Command, first: string | undefined): Promise<void> {
  const isNamed = Object.values(helpGroups).some((commands) => Object.hasOwn(commands, first ?? ""));
  for (const [title, commands] of Object.entries(helpGroups)) {
    program.commandsGroup(title);
    for (const [name, load] of Object.entries(commands)) if (!isNamed || name === first) (await load())(program);
  }
  withOptionRules(program.version(version), { "--version": "always" });
}
