/** `gio` is the command of the library through which GNOME's file manager and editors reach a server. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { cancelCleanup, cleanUpOnExit } from "../../support/exit-cleanup.ts";
import { lacks } from "../../support/needs.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { until } from "../../support/until.ts";
import { runAt, startStore, user } from "./store.ts";
import { newName, readTree, storedTree, within, writeTree } from "./tree.ts";

const lacksBackend = !existsSync("/usr/share/gvfs/mounts/dav.mount") && "NOT RUN: gvfs has no backend for WebDAV";
const skip = lacks("gio", "dbus-daemon") || lacksBackend;

/** Starts a session bus of the test's own, and returns the variables that lead to it. gvfs's daemons end with it. */
async function startSession(t: TestContext, home: string): Promise<Record<string, string>> {
  const socket = join(home, "bus");
  const variables = {
    DBUS_SESSION_BUS_ADDRESS: `unix:path=${socket}`,
    DBUS_SYSTEM_BUS_ADDRESS: `unix:path=${socket}`,
    XDG_RUNTIME_DIR: home,
    GVFS_DISABLE_FUSE: "1",
    GVFS_REMOTE_VOLUME_MONITOR_IGNORE: "1",
    GSETTINGS_BACKEND: "memory",
  };
  const policy =
    '<policy context="default"><allow send_destination="*"/><allow receive_sender="*"/><allow own="*"/></policy>';
  const settings = `<type>session</type><listen>unix:path=${socket}</listen><standard_session_servicedirs/>${policy}`;
  writeFileSync(join(home, "bus.conf"), `<busconfig>${settings}</busconfig>`);
  const env = { PATH: process.env["PATH"], HOME: home, LC_ALL: "C.UTF-8", ...variables };
  const bus = spawn("dbus-daemon", ["--config-file=bus.conf", "--nofork"], { cwd: home, env, stdio: "ignore" });
  const ended = once(bus, "exit");
  const resource = { killAll: () => void bus.kill(), removeFolder: () => undefined };
  cleanUpOnExit(resource);
  t.after(async () => {
    cancelCleanup(resource);
    bus.kill();
    await ended;
  });
  await until("the bus listens", () => existsSync(socket), { hasEnded: () => bus.exitCode !== null });
  return variables;
}

test("WebDAV: gio copies a tree there, renames it, and copies it back unchanged", { skip }, async (t) => {
  const { owner, url } = await startStore(t);
  const home = temporaryFolder(t);
  const variables = await startSession(t, home);
  const gio = (...args: string[]) => runAt(home, ["gio", ...args], { variables });
  const bucket = url.replace("http://", `dav://${user.name}@`);
  const uriOf = (path: string) => bucket + path.split("/").map(encodeURIComponent).join("/");
  // The command copies no folders, so the test walks them as the file manager does.
  const copyBack = async (from: string, to: string) => {
    mkdirSync(to);
    for (const [, name = "", type] of (await gio("list", "--long", uriOf(from))).matchAll(/^(.+)\t\d+\t\((\w+)\)/gm))
      if (type === "directory") await copyBack(`${from}/${name}`, join(to, name));
      else await gio("copy", uriOf(`${from}/${name}`), join(to, name));
  };
  const tree = await writeTree(join(home, "tree"));

  await runAt(home, ["gio", "mount", bucket], { variables, input: `${user.password}\n` });
  for (const path of Object.keys(within("tree", tree)).toSorted())
    await (path.endsWith("/") ? gio("mkdir", uriOf(path)) : gio("copy", join(home, path), uriOf(path)));
  await gio("rename", uriOf("tree"), newName);
  await copyBack(newName, join(home, "back"));
  await gio("mount", "--unmount", bucket);

  assert.deepEqual(await readTree(join(home, "back")), tree);
  assert.deepEqual(await storedTree(owner, "team/"), within(newName, tree));
});
