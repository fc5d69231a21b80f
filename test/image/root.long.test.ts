import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { suite, type TestContext, test } from "node:test";
import { composeFile } from "../../cli/setup/machine-files.ts";
import { shellQuote } from "../../client/display/shell-quote.ts";
import { FakeVolume } from "../minio-import/support/fake-volume.ts";
import { lacks, startRealMinio } from "../minio-import/support/real-minio.ts";
import { lacksOpenssl, TestAuthority } from "../support/certificates.ts";
import { send } from "./support/application.ts";
import { type Container, type Service, startContainer } from "./support/container.ts";
import { buildImage, type Image, locate, whyNoImage } from "./support/image.ts";
import type { Mount } from "./support/sandbox.ts";

// The image starts as root. These tests show as whom the node then runs, and what root has done to the volume.

let built: Promise<Image> | undefined;
const theImage = () => (built ??= buildImage());

const environment = { MINIO_ROOT_USER: "root-user", MINIO_ROOT_PASSWORD: "a-long-password" };
const application = { key: ["root-user", "a-long-password"], bucket: "letters" } as const;
const letter = "a long letter ".repeat(20_000);

/** A pod without `runAsUser`: the kubelet passes on the image's uid, but not its group. */
function pod(variables: Service["environment"] = environment): Service {
  return { user: "0:0", environment: { ...variables, KUBERNETES_SERVICE_HOST: "127.0.0.1" } };
}

async function hostFolder(owner = 0, mode = 0o755): Promise<string> {
  const folder = fs.mkdtempSync(join((await theImage()).scratch, "host-"));
  fs.chownSync(folder, owner, owner);
  fs.chmodSync(folder, mode);
  return folder;
}

/** Starts a container with `source` at /data. */
async function startOn(t: TestContext, source: string, service: Service = {}, ...mounts: Mount[]): Promise<Container> {
  const volumes = [{ source, target: "/data", isWritable: true }];
  return await startContainer(t, await theImage(), { environment, ...service }, { volumes, mounts });
}

/** Waits until the server is healthy, and returns its `uid:gid`. */
async function userOf(container: Container): Promise<string> {
  await container.healthy();
  const { output } = await container.exec("cat", "/proc/1/status");
  const [, uid, gid] = /^Uid:\t(\d+)\t\1\t\1\t\1\nGid:\t(\d+)\t\2\t\2\t\2$/m.exec(output) ?? assert.fail(output);
  return `${uid}:${gid}`;
}

function entriesOf(folder: string): readonly string[] {
  return fs.readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();
}

function ownersIn(folder: string): readonly number[] {
  const stats = ["", ...entriesOf(folder)].map((name) => fs.lstatSync(join(folder, name), { throwIfNoEntry: false }));
  return [...new Set(stats.flatMap((each) => each?.uid ?? []))];
}

async function assertRefused(container: Container, message: RegExp): Promise<void> {
  const { code, output } = await container.exited();
  assert.match(output, message);
  assert.equal(code, 1);
}

async function assertRuns(container: Container, ...argv: readonly string[]): Promise<void> {
  const { code, output } = await container.exec(...argv);
  assert.equal(code, 0, `${argv.join(" ")}: ${output}`);
}

/** Returns the output of a container that runs one command. */
async function runOn(t: TestContext, source: string, line: string, ...mounts: Mount[]): Promise<string> {
  const { code, output } = await (await startOn(t, source, { command: line.split(" ") }, ...mounts)).exited();
  assert.equal(code, 0, output);
  return output;
}

/** Starts a server and stops it. Returns its `uid:gid`. */
async function userOn(t: TestContext, source: string, service: Service = {}, ...mounts: Mount[]): Promise<string> {
  const container = await startOn(t, source, service, ...mounts);
  const user = await userOf(container);
  await container.stop();
  return user;
}

/** Root's volume, in which MinIO has stored `letters/one.txt`. */
async function minioVolume(t: TestContext, umask = 0o022): Promise<string> {
  const volume = await hostFolder();
  // The shell sets the umask, because other tests run in this process.
  const bin = await hostFolder();
  const script = `#!/bin/sh\numask ${umask.toString(8)}\nexec ${shellQuote(locate("minio") ?? "")} "$@"\n`;
  fs.writeFileSync(join(bin, "minio"), script, { mode: 0o755 });
  const minio = await startRealMinio(t, [volume], { PATH: `${bin}:${process.env["PATH"]}` });
  for (const path of ["/empty", "/letters"]) await minio.s3.call("PUT", path);
  await minio.s3.call("PUT", "/letters/one.txt", { body: Buffer.from(letter) });
  await minio.stop();
  return volume;
}

/** The node of the compose file of `deposito init`. Earlier releases wrote the same file without `user`. */
async function initNode(): Promise<{ readonly service: Service; readonly config: Mount; readonly user: string }> {
  const value = (key: string) => new RegExp(`^ {4}${key}: (.*)$`, "m").exec(composeFile("1.0.0"))?.[1] ?? "";
  const command = JSON.parse(value("command").replace(/\$\{.*\}/, "n1")) as string[];
  const at = (port: number) => ({ host: "minio", port });
  const nodes = [{ id: "n1", dataDir: "/data/n1", api: at(4001), peer: at(4101) }];
  const source = join(await hostFolder(), "cluster.json");
  fs.writeFileSync(source, JSON.stringify({ cluster: "one", defaultReplicas: 1, nodes }));
  const secrets = { DEPOSITO_SECRET: "s".repeat(32), DEPOSITO_ADMIN_TOKEN: "t".repeat(32) };
  return {
    service: { command, environment: secrets, dropsCapabilities: true },
    config: { source, target: "/etc/deposito/cluster.json" },
    user: JSON.parse(value("user")) as string,
  };
}

void suite("Image and root", { concurrency: 2, skip: whyNoImage() }, () => {
  test("Root: on root's folder the server drops root, and the commands of `docker exec` find it", async (t) => {
    const volume = await hostFolder();
    const container = await startOn(t, volume, { groups: [0, 2000] });

    assert.equal(await userOf(container), "1000:1000");
    assert.match((await container.exec("cat", "/proc/1/status")).output, /^Groups:\t1000 2000 \n[^]*^CapPrm:\t0+$/m);
    for (const command of ["status", "invite", "ls", "backup /data --out /dev/shm/backup"])
      await assertRuns(container, "deposito", ...command.split(" "));
    assert.equal((await container.stop()).code, 0, container.output());
    assert.deepEqual([fs.statSync(volume).uid, fs.statSync(volume).mode & 0o777], [0, 0o755]);
    assert.deepEqual(ownersIn(join(volume, ".deposito")), [1000]);
  });

  test("Root: a volume that MinIO has written as root is imported without root, and root can remove MinIO's files", {
    skip: lacks("minio"),
  }, async (t) => {
    const volume = await minioVolume(t);
    const minioFiles = () =>
      entriesOf(volume)
        .filter((name) => !name.startsWith(".deposito"))
        .map((name) => {
          const { uid, mode, ctimeMs } = fs.lstatSync(join(volume, name));
          return { name, uid, mode, ctimeMs };
        });
    const before = minioFiles();
    assert.match(await runOn(t, volume, "import /data --dry-run"), /would import this/);

    const first = await startOn(t, volume);

    assert.equal(await userOf(first), "1000:1000");
    assert.equal(await send(first, application, { path: "one.txt" }), letter);
    await first.stop();
    const second = await startOn(t, volume);
    await second.healthy();
    await assertRuns(second, "deposito", "import", "/data", "--dry-run");
    assert.deepEqual(minioFiles(), before);
    await assertRuns(second, "deposito", "import", "/data", "--remove-minio", "--force");
    assert.deepEqual([fs.readdirSync(volume), ownersIn(join(volume, ".deposito"))], [[".deposito"], [1000]]);
  });

  test("Root: a volume that MinIO has written under umask 077 is imported as root, with a warning", {
    skip: lacks("minio"),
  }, async (t) => {
    const volume = await minioVolume(t, 0o077);
    assert.match(await runOn(t, volume, "import /data --dry-run"), /runs as root[^]*would import this/);

    const container = await startOn(t, volume);

    assert.match(await userOf(container), /^0:/);
    assert.match(container.output(), /runs as root.*cannot read \S+\.minio\.sys/);
    assert.equal(await send(container, application, { path: "one.txt" }), letter);
  });

  test("Root: one file of MinIO that only another user can read keeps root too", {
    skip: lacks("minio"),
  }, async (t) => {
    const volume = await minioVolume(t);
    const [part = ""] = fs.globSync(join(volume, "letters/one.txt/*/part.1"));
    fs.chownSync(part, 1001, 1001);
    fs.chmodSync(part, 0o600);

    const container = await startOn(t, volume);

    assert.match(await userOf(container), /^0:/);
    assert.match(container.output(), /runs as root.*cannot read \S+part\.1/);
    assert.equal(await send(container, application, { path: "one.txt" }), letter);
  });

  test("Root: a second volume at .deposito takes the copy, and the server does not start without it", {
    skip: lacks("minio"),
  }, async (t) => {
    const [volume, second] = [await minioVolume(t), await hostFolder()];
    for (const folder of [join(volume, ".deposito"), join(second, "lost+found")]) fs.mkdirSync(folder, 0o700);
    const mount = { source: second, target: "/data/.deposito", isWritable: true };
    const volumes = [{ source: volume, target: "/data", isWritable: true }, mount];
    const start = async (service: Service = {}) =>
      startContainer(t, await theImage(), { environment, ...service }, { volumes });

    const container = await start();

    assert.equal(await userOf(container), "1000:1000");
    assert.equal(await send(container, application, { path: "one.txt" }), letter);
    await container.stop();
    await assertRefused(await startOn(t, volume), /is not mounted at \/data\/\.deposito/);
    const reset = await start({ command: ["reset", "/data", "--force"] });
    assert.equal((await reset.exited()).code, 0, reset.output());
    assert.deepEqual(fs.readdirSync(second), ["lost+found"]);
  });

  for (const advice of ["chmod -R a+rX * .minio.sys", 'user: "0:0"'])
    test(`Root: the dry run and the start of a chosen user refuse a bucket that only root can read, and ${advice} helps`, {
      skip: lacks("minio"),
    }, async (t) => {
      const volume = await minioVolume(t);
      fs.chownSync(volume, 1000, 1000);
      fs.chmodSync(join(volume, "letters"), 0o700);
      const user = "1000:1000";
      const before = entriesOf(volume);
      await assertRefused(await startOn(t, volume, { user, command: ["import", "/data", "--dry-run"] }), /EACCES/);
      assert.deepEqual(entriesOf(volume), before);
      const refused = await startOn(t, volume, { user });
      await assertRefused(refused, /EACCES/);
      assert.ok(refused.output().includes(advice), refused.output());

      const isChmod = advice.startsWith("chmod");
      if (isChmod) execSync(advice, { cwd: volume });
      else assert.equal(await userOn(t, volume, { user: "0:0" }), "0:0");
      const container = await startOn(t, volume);

      assert.match(await userOf(container), isChmod ? /^1000:/ : /^0:/);
      assert.equal(await send(container, application, { path: "one.txt" }), letter);
      assert.equal(fs.statSync(join(volume, ".deposito")).mode & 0o777, 0o700);
    });

  test("Root: a folder that root has made becomes a bucket, which stays deleted", async (t) => {
    const volume = await hostFolder();
    const entrypoint = ["sh", "-c", "umask 077 && mkdir -p /data/letters/2024 && minio server /data"];
    const first = await startOn(t, volume, { entrypoint });
    assert.equal(await userOf(first), "1000:1000");
    await assertRuns(first, "deposito", "rb", "letters");
    await first.stop();

    const second = await startOn(t, volume);

    await second.healthy();
    await send(second, application, { path: "" }, 404);
    assert.deepEqual(fs.readdirSync(volume), [".deposito"]);
  });

  test("Root: a start that is refused leaves root's folder as it was", async (t) => {
    const volume = await hostFolder();
    await assertRefused(await startOn(t, volume, { command: ["server", "/data", "--existing"] }), /--existing/);
    await assertRefused(await startOn(t, volume, { command: ["lend", "/data"] }), /--quota/);
    fs.writeFileSync(join(volume, "notes.txt"), "");
    await assertRefused(await startOn(t, volume), /holds other files/);

    assert.deepEqual(entriesOf(volume), ["notes.txt"]);
  });

  for (const [what, operand] of [
    ["with their list", "http://minio/data{1...2} http://minio{2...4}/data{1...2}"],
    ["without it", "/data{1...2}"],
  ] as const)
    test(`Root: the volumes of a MinIO cluster are refused ${what}, and stay as they were`, async (t) => {
      const disks = await Promise.all(Array.from({ length: 8 }, () => hostFolder()));
      new FakeVolume(disks).put("letters", "one.txt", [{ body: letter }]);
      const own = disks.slice(0, 2);
      const volumes = own.map((source, at) => ({ source, target: `/data${at + 1}`, isWritable: true }));
      const before = own.map(entriesOf);
      const service = { environment, command: ["server", ...operand.split(" ")] };

      await assertRefused(await startContainer(t, await theImage(), service, { volumes }), /mc mirror --preserve/);

      assert.deepEqual(own.map(entriesOf), before);
      assert.deepEqual(own.map(ownersIn), [[0], [0]]);
    });

  test("Root: nothing is handed to the user through a link", async (t) => {
    const [volume, other] = [await hostFolder(1000), await hostFolder()];
    for (const name of [".deposito", "disk"]) {
      fs.symlinkSync("/other", join(volume, name));
      fs.lchownSync(join(volume, name), 1000, 1000);
      const command = ["server", name === "disk" ? "/data/disk" : "/data"];
      const container = await startOn(t, volume, { command }, { source: other, target: "/other", isWritable: true });
      await assertRefused(container, /user 1000:1000 may not write/);
    }

    assert.deepEqual([entriesOf(other), ownersIn(other)], [[], [0]]);
  });

  for (const [user, owner, ids] of [
    ["0:0", 0, /^0:/],
    ["1234:1234", 1234, /^1234:1234$/],
  ] as const)
    test(`Root: user ${user} is honoured, and keeps the volume when that line is removed`, async (t) => {
      const volume = await hostFolder(owner);
      const first = await startOn(t, volume, { user });
      assert.equal(await userOf(first), user);
      await first.stop();

      const second = await startOn(t, volume);

      assert.match(await userOf(second), ids);
      await assertRuns(second, "deposito", "status");
      assert.deepEqual(ownersIn(volume), [owner]);
    });

  test("Root: a pod stays root with an empty DEPOSITO_RUN_AS", async (t) => {
    assert.equal(await userOn(t, await hostFolder(), pod({ ...environment, DEPOSITO_RUN_AS: "" })), "0:0");
  });

  test("Root: a user's data keeps its owner, however root is started", async (t) => {
    const volume = await hostFolder(1000);
    await userOn(t, volume, { user: "1000:1000" });

    for (const service of [pod(), { user: "0:0" }, pod({ ...environment, DEPOSITO_RUN_AS: "" })])
      assert.equal(await userOn(t, volume, service), "1000:1000");

    assert.deepEqual(ownersIn(volume), [1000]);
  });

  for (const owner of [0, 1001])
    test(`Root: \`deposito serve\` keeps its user in an open data directory of user ${owner}`, async (t) => {
      const { service, config, user } = await initNode();
      const volume = await hostFolder();
      fs.renameSync(await hostFolder(owner, 0o777), join(volume, "n1"));
      await userOn(t, volume, { ...service, user }, config);

      assert.equal(await userOn(t, volume, { ...service, dropsCapabilities: false }, config), user);
    });

  test("Root: root's data stays root's after an offline backup has given the lock to the folder's owner", async (t) => {
    const { service, config } = await initNode();
    const volume = await hostFolder();
    fs.renameSync(await hostFolder(1000), join(volume, "n1"));
    const root = { ...service, user: "0:0", dropsCapabilities: false };
    await userOn(t, volume, root, config);
    const command = `backup --config ${config.target} --node n1 --offline --out /dev/shm/one`.split(" ");
    const { code, output } = await (await startOn(t, volume, { ...root, command }, config)).exited();
    assert.equal(code, 0, output);

    assert.equal(await userOn(t, volume, root, config), "0:0");
  });

  test("Root: an empty disk gets the user of the others, whoever owns its folder", async (t) => {
    const volume = await hostFolder(1001);
    for (const disk of ["d1", "d2", "d3"]) fs.renameSync(await hostFolder(1001), join(volume, disk));
    const service = { command: ["server", "/data/d{1...3}"] };
    const first = await startOn(t, volume, service);
    await first.healthy();
    for (const disk of ["d2", "d3"])
      await assertRuns(first, "sh", "-c", `until grep -qs /${disk} /data/d1/.deposito/server.json; do sleep 0.2; done`);
    // At first only d1 votes. Resetting it then would destroy the only voter.
    await assertRuns(first, "sh", "-c", "until deposito status | grep -q '3 of 3 voters up'; do sleep 0.2; done");
    await first.stop();
    const marker = join(volume, "d1/.deposito");
    await runOn(t, volume, "reset /data/d1 --force");
    assert.deepEqual(ownersIn(marker), [1000]);
    fs.chownSync(marker, 1001, 1001);

    assert.equal(await userOn(t, volume, service), "1000:1000");

    assert.deepEqual(ownersIn(marker), [1000]);
  });

  test("Root: backup and restore warn if they stay root", async (t) => {
    const [volume, mount] = [await hostFolder(), { source: await hostFolder(), target: "/backups", isWritable: true }];
    await userOn(t, volume, { user: "0:0" });

    assert.match(await runOn(t, volume, "backup /data --offline --out /backups/one", mount), /runs as root/);
    await runOn(t, volume, "reset /data --force");
    assert.match(await runOn(t, volume, "restore /data --from /backups/one", mount), /runs as root.*cannot read/);
  });

  test("Root: secret files that only root can read reach the server and its commands", async (t) => {
    const source = await hostFolder(0, 0o700);
    fs.writeFileSync(join(source, "password"), "a-long-password\n", { mode: 0o600 });
    fs.writeFileSync(join(source, "env"), "MINIO_ROOT_USER=root-user\nMINIO_DEFAULT_BUCKETS=letters", { mode: 0o600 });
    const files = {
      MINIO_ROOT_PASSWORD_FILE: "password",
      MINIO_CONFIG_ENV_FILE: "/run/secrets/env",
      MINIO_IDENTITY_OPENID_CONFIG_URL: "http://127.0.0.1/never-asked",
      MINIO_IDENTITY_OPENID_CLIENT_ID: "store",
      MINIO_IDENTITY_OPENID_CLIENT_SECRET_FILE: "password",
    };

    const container = await startOn(t, await hostFolder(), { environment: files }, { source, target: "/run/secrets" });

    assert.equal(await userOf(container), "1000:1000");
    await send(container, application, { method: "PUT", path: "one.txt", body: "a letter" });
    await assertRuns(container, "deposito", "cat", "letters/one.txt");
  });

  test("Root: a key that only root can read keeps a new server root, and stops a user's", {
    skip: lacksOpenssl,
  }, async (t) => {
    const source = await hostFolder();
    const { certificate, key } = new TestAuthority(await hostFolder()).issue({ names: "DNS:s3.example.org" });
    fs.writeFileSync(join(source, "public.crt"), fs.readFileSync(certificate));
    fs.writeFileSync(join(source, "private.key"), fs.readFileSync(key));
    const certs = { source, target: "/root/.minio/certs" };
    const volume = await hostFolder();
    const dropped = await startOn(t, volume, {}, certs);
    assert.equal(await userOf(dropped), "1000:1000");
    assert.match(await dropped.healthy(), /^ready: https:/);
    await dropped.stop();
    fs.chmodSync(join(source, "private.key"), 0o600);

    await assertRefused(await startOn(t, volume, {}, certs), /cannot read \S+private\.key.*chown 1000:1000/);
    const kept = await startOn(t, await hostFolder(), {}, certs);
    assert.match(await userOf(kept), /^0:/);
    assert.match(kept.output(), /runs as root.*cannot read \S+private\.key/);
  });

  for (const [what, mode, command, reason] of [
    ["a port below 1024", 0o755, "server /data --address :80", /only root may listen on port 80/],
    ["a folder that only root can enter", 0o700, "server /data", /cannot read \/data/],
  ] as const)
    test(`Root: ${what} keeps a new server root, with a warning`, async (t) => {
      const container = await startOn(t, await hostFolder(0, mode), { command: command.split(" ") });

      assert.match(await userOf(container), /^0:/);
      assert.match(container.output(), reason);
    });

  test("Root: each of several disks is prepared, but not the mount point of one that is missing", async (t) => {
    const volume = await hostFolder();
    const entrypoint = ["sh", "-c", "mkdir -p /data/d1 /data/d2 && minio server /data/d{1...3}"];
    const first = await startOn(t, volume, { entrypoint });
    assert.equal(await userOf(first), "1000:1000");
    await assertRuns(first, "sh", "-c", "until grep -qs /data/d3 /data/d1/.deposito/server.json; do sleep 0.2; done");
    await first.stop();
    fs.rmSync(join(volume, "d3/.deposito"), { recursive: true });

    const second = await startOn(t, volume, { entrypoint });

    await assertRuns(second, "sh", "-c", "until grep -q '^Uid:.1000' /proc/1/status; do sleep 0.2; done");
    assert.deepEqual(entriesOf(join(volume, "d3")), []);
  });

  test("Root: lend, reset, backup and restore work on root's folder", async (t) => {
    const [volume, backups] = [await hostFolder(), await hostFolder(1000)];
    const mount = { source: backups, target: "/backups", isWritable: true };
    const run = (line: string) => runOn(t, volume, line, mount);
    const serve = async (line: string) =>
      assert.equal(await userOn(t, volume, { command: line.split(" ") }), "1000:1000");

    await serve("lend /data --quota 1GiB");
    await run("reset /data --force");
    await serve("server /data");
    await run("backup /data --offline --out /backups/one");
    await run("reset /data --force");
    await run("restore /data --from /backups/one");

    assert.deepEqual(ownersIn(join(volume, ".deposito")), [1000]);
    await serve("server /data");
  });

  test("Root: `deposito serve` gets its data directory in root's folder", async (t) => {
    const { service, config } = await initNode();

    const container = await startOn(t, await hostFolder(), { ...service, dropsCapabilities: false }, config);

    assert.equal(await userOf(container), "1000:1000");
  });

  test("Root: without capabilities, a new named volume works", async (t) => {
    const { service, config } = await initNode();

    const container = await startContainer(t, await theImage(), service, { mounts: [config] });

    assert.match(await userOf(container), /^0:/);
  });

  test("Root: without capabilities, the volume of an earlier release needs the line that `init` now writes", async (t) => {
    const { service, config, user } = await initNode();
    const volume = await hostFolder(1000, 0o700);
    const first = await startOn(t, volume, { ...service, user }, config);
    assert.equal(await userOf(first), "1000:1000");
    await first.stop();
    const before = entriesOf(volume);

    await assertRefused(await startOn(t, volume, service, config), new RegExp(`Add this line.*: user: "${user}"`));

    assert.deepEqual(entriesOf(volume), before);
  });

  test("Helm: the charts' folder is refused if it holds other files than the pair, or is closed to the user", async (t) => {
    const service = { ...pod(), command: ["server", "/data", "-S", "/etc/minio/certs/"], user: "1000:1000" };
    for (const [mode, names] of [
      [0o755, ["public.crt"]],
      [0o755, ["tls.crt", "tls.key"]],
      [0o700, []],
    ] as const) {
      const certs = { source: await hostFolder(0, mode), target: "/etc/minio/certs" };
      for (const name of names) fs.writeFileSync(join(certs.source, name), "");
      await assertRefused(await startOn(t, await hostFolder(1000), service, certs), /is missing or cannot be reached/);
    }
  });

  for (const [chart, flags, variables] of [
    ["minio/minio", "server /export -S /etc/minio/certs/ --address :9000 --console-address :9001", environment],
    [
      "minio/charts",
      "-S /etc/minio/certs/ server /export",
      { MINIO_ACCESS_KEY: "a-key", MINIO_SECRET_KEY: "a-secret" },
    ],
  ] as const)
    test(`Helm: the command of the chart in ${chart} starts without TLS, with a warning`, async (t) => {
      const entrypoint = ["/bin/sh", "-ce", `/usr/bin/docker-entrypoint.sh minio ${flags}`];
      // The charts name a user only if they have a persistent volume.
      const user = chart === "minio/minio" ? { user: "1000:1000", hostFolderOwner: 1000 } : { hostFolderOwner: 0 };
      const service = { ...pod(variables), entrypoint, volume: "/export", ...user };
      // What a Secret with only trusted certificates leaves there.
      const certs = { source: await hostFolder(), target: "/etc/minio/certs" };
      for (const name of ["CAs", "..data"]) fs.mkdirSync(join(certs.source, name));

      const container = await startContainer(t, await theImage(), service, { mounts: [certs] });

      assert.equal(await userOf(container), "1000:1000");
      assert.match(container.output(), /serves plain HTTP/);
      assert.equal((await container.stop()).code, 0, container.output());
    });
});
