/**
 * Whoever adds a route or a command must decide here what harm it can do. The reference model checks what requests
 * really destroy and publish (`test/model/side-effects.ts`).
 */

import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Command } from "commander";
import { createProgram } from "../../../cli/program.ts";
import { consequenceTexts } from "../../../client/display/consequences/texts.ts";
import { isChange } from "../../../node/api/http/route.ts";
import { startApi } from "../support/running-api.ts";

const words = (text: string) => text.trim().split(/,?\s+/);
const root = join(import.meta.dirname, "../../..");
const sourcesOf = (pattern: string) =>
  globSync(pattern, { cwd: root }).map((path) => ({ path, text: readFileSync(join(root, path), "utf8") }));

/** These can destroy, open or give up more than they name. */
const asking = words(`
  moveFolder revertFile editRecord changeFiles createFolderLink publishFolder setBucketPolicy editUser removeUser
  addRemote editRemote removeRemote promoteMirror addMirror editMirror setEncryptionJob removeNode removeMachine`);

/** These destroy or open only what the request names, or what a period or limit in it selects. */
const naming = words(`
  depositFile depositArchive copyFile beginUpload sendPart sendPartByPost deleteUpload deleteFile
  revertFolder revertToPoint deleteVersions purgeFolder cleanUpVersions cleanUpUploads
  setBucketVersioning setBucketLifecycle setBucketSubscriptions
  changeRules moveRules editBucket deleteBucket confirmOptOut editSettings
  createLink makeKey addUser addGroup editGroup removeGroup setPolicy removePolicy removeBucketPolicy
  removeClient editClient giveNewSecret createInvitation addNode pruneNode
  forgetRemoteBackups pruneRemote removeMirror startEncryptionOver raiseLevel
  setWebhook removeWebhook addNotifyTarget`);

/** These destroy no file and open nothing. */
const harmless = words(`
  checkAccess previewPolicy planBucketEdit planBucketVersioning retrieveSelection createBucket continueFolderMove
  unpublishFolder endLinks endFolderLink removeKey changePassword replaceOwnSecret
  openSession endSessions startSignIn finishSignIn
  registerClient endLinksOfFolder drainNode cancelDrain pauseWebhook resumeWebhook
  editNode moveLeadership announceStop rotateEncryptionKey confirmBackup
  verifyRemote backUpToRemote cancelRemoteRemoval cancelMirrorChange
  testWebhook testNotifyTarget removeNotifyTarget resumeHeartbeat`);

test("Harm: every route that changes something asks for consent, or is known to need none", async () => {
  // WebDAV has each route twice, and no document that could list a refusal. Of its methods, only `MOVE` asks.
  const changes = (await startApi()).routes.filter((route) => isChange(route) && !route.path.startsWith("/dav"));
  const { asks = [], others = [] } = Object.groupBy(changes, ({ doc }) =>
    doc.problems?.includes("consent-required") ? "asks" : "others",
  );
  assert.deepEqual(asks.map(({ id }) => id).sort(), asking.toSorted());
  assert.deepEqual(others.map(({ id }) => id).sort(), [...naming, ...harmless].sort());
});

test("Harm: each consequence has a text, and each text a consequence", () => {
  const made = sourcesOf("node/**/*.ts").flatMap(({ text }) =>
    Array.from(text.matchAll(/\bconsequence\(\s*"([a-z-]+)"/g), ([, code]) => code),
  );
  assert.deepEqual(new Set(made), new Set(consequenceTexts.flatMap(({ en }) => Object.keys(en))));
});

test("Harm: these commands can need consent, and so take --force", async () => {
  const forced = (command: Command, path: string): readonly string[] => [
    ...(command.options.some(({ long }) => long === "--force") ? [path.trim()] : []),
    ...command.commands.flatMap((each) => forced(each, `${path} ${each.name()}`)),
  ];
  const expected = `get, rm, sync, mv, cp, undelete, revert, purge, rule set, rule remove, share, publish, profile remove,
    user remove, node prune, node remove, remote add, remote set, remote forget, remote promote, remote prune, remote remove,
    encryption existing, client remove, reset, take-over, import`;
  assert.deepEqual(forced(await createProgram(), "").toSorted(), expected.split(/,\s+/).sort());
});

test("Harm: a command asks only through `requireConsent`, for which a missing terminal is no consent", () => {
  const asksItself = /import \{[^}]*\b(confirm|canPrompt)\b[^}]*\} from "[./]*output\/confirm\.ts"/;
  const files = sourcesOf("cli/**/*.ts").filter(({ text }) => asksItself.test(text));
  assert.deepEqual(files.map(({ path }) => path).sort(), [
    // On a terminal, these ask about more than they refuse without one.
    "cli/commands/files/get.ts",
    "cli/commands/files/rule.ts",
    // This one asks for settings.
    "cli/commands/machine/init.ts",
    "cli/node/take-over.ts",
  ]);
});
