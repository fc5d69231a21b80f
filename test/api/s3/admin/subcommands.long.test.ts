import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { lacks, startRealMinio } from "../../../minio-import/support/real-minio.ts";
import { root } from "../../../minio-import/support/s3-port.ts";
import { InProcessServer } from "../../../server/in-process-server.ts";

// Each line runs against both servers. Its first word says what must happen:
//
//   same      both succeed, and print the same
//   works     both succeed
//   fails     both fail
//   newer     deposito succeeds. Not every release of MinIO has the call
//   refused   deposito says that it is not supported, and the manual's table has it
const lines = `
  same mb s/one s/two
  works cp one.json s/one/a
  works cp one.json s/two/a
  same admin user add s ana a-password
  same admin user add s bob a-password
  same admin user disable s ana
  same admin user list s
  same admin user enable s ana
  same admin policy create s both both.json
  same admin policy create s no-keys no-keys.json
  works admin policy info s both
  works admin policy list s
  same admin policy attach s both --user ana
  same admin user policy s ana
  same admin group add s staff ana bob
  same admin group disable s staff
  same admin group info s staff
  same admin group enable s staff
  same admin group list s
  same admin policy attach s no-keys --group staff
  same admin user info s ana
  same admin policy entities s
  same admin policy entities s --user ana --user bob --user nobody --group staff --policy both --policy readonly
  fails admin user svcacct add ana ana
  fails admin accesskey create ana
  same admin user svcacct add s ana --access-key app --secret-key first-secret --policy one.json
  same admin policy detach s no-keys --group staff
  same admin accesskey create ana --access-key own --secret-key a-password
  fails cat first/two/a
  fails admin user svcacct edit first app --policy both.json
  fails admin user svcacct edit first own --secret-key taken-over
  fails admin user svcacct edit ana app --policy both.json
  fails admin user svcacct edit s ana --secret-key taken-over
  same admin user svcacct edit s app --policy both.json --name job --description nightly --expiry DAY
  same cat first/two/a
  same admin user svcacct info s app
  same admin accesskey edit s app --secret-key second-secret --policy one.json
  fails cat first/one/a
  same cat second/one/a
  fails cat second/two/a
  same admin user svcacct edit s app --policy blank.json
  same cat second/two/a
  same admin user svcacct disable s app
  fails cat second/one/a
  same admin accesskey enable s app
  same cat second/one/a
  same admin accesskey disable s app
  fails admin user svcacct enable ana app
  same admin user svcacct enable s app
  same admin user svcacct list s ana
  same admin accesskey list s
  same admin accesskey list s ana bob nobody
  same admin accesskey list s --all --users-only
  same admin accesskey list s --all --svcacc-only
  same admin accesskey list ana
  fails admin accesskey list ana bob
  refused admin accesskey list s --temp-only
  newer admin accesskey info s app
  newer admin accesskey sts-revoke s ana --all
  newer admin accesskey sts-revoke ana --self --all
  refused admin accesskey sts-revoke s ana --token-type web
  refused admin user sts info s ASIAEXAMPLE
  same admin accesskey remove ana own
  same admin user svcacct remove s app
  same admin group remove s staff ana bob
  same admin group remove s staff
  same admin user remove s ana
  same admin policy remove s both`;

const reading = (bucket: string) => ({ Effect: "Allow", Action: ["s3:*"], Resource: [`arn:aws:s3:::${bucket}*`] });
const policyOf = (...Statement: readonly object[]) => ({ Version: "2012-10-17", Statement });
const policies = {
  one: policyOf(reading("one")),
  both: policyOf(reading("")),
  "no-keys": policyOf({ Effect: "Deny", Action: ["admin:CreateServiceAccount"] }),
  blank: {},
};
const aliases = {
  s: `${root.clientId}:${root.secret}`,
  ana: "ana:a-password",
  first: "app:first-secret",
  second: "app:second-secret",
};

test("mc admin: every subcommand for users, keys, groups and policies works as with MinIO, or is refused by name", {
  skip: lacks("minio") || lacks("mc"),
}, async (t) => {
  const server = await InProcessServer.create(t);
  await server.start({ MINIO_ROOT_USER: root.clientId, MINIO_ROOT_PASSWORD: root.secret });
  const folder = mkdtempSync(join(tmpdir(), "deposito-minio-"));
  const minio = await startRealMinio(t, [join(folder, "data")]);
  t.after(() => rmSync(folder, { recursive: true }));
  for (const [name, policy] of Object.entries(policies))
    writeFileSync(join(folder, `${name}.json`), JSON.stringify(policy));
  const day = new Date(Date.now() + 30 * 86_400_000).toISOString().slice(0, 10);
  const mc = (port: number, line: string) =>
    new Promise<{ isOk: boolean; stdout: string }>((resolve) => {
      const hosts = Object.entries(aliases).map(([name, key]) => [
        `MC_HOST_${name}`,
        `http://${key}@127.0.0.1:${port}`,
      ]);
      const env = { PATH: process.env["PATH"], HOME: folder, TZ: "UTC", ...Object.fromEntries(hosts) };
      const args = ["--json", ...line.replace("DAY", day).split(" ")];
      execFile("mc", args, { cwd: folder, env }, (error, stdout) => resolve({ isOk: !error, stdout })).stdin?.end();
    });
  const manual = readFileSync(new URL("../../../../docs/reference/from-minio.md", import.meta.url), "utf8");

  const differences: string[] = [];
  for (const line of lines.trim().split(/\n +/)) {
    const [, kind, command = ""] = /^(\w+) (.*)$/.exec(line) ?? [];
    const [ours, theirs] = await Promise.all([mc(server.ports.s3, command), mc(minio.s3.port, command)]);
    const name = command.replace(/ s\b[^-]*?(?:( --\S+).*)?$/, "$1");
    const outcomes = {
      same: () => ours.isOk && theirs.isOk && isDeepStrictEqual(comparable(ours.stdout), comparable(theirs.stdout)),
      works: () => ours.isOk && theirs.isOk,
      fails: () => !ours.isOk && !theirs.isOk,
      newer: () => ours.isOk,
      refused: () => !ours.isOk && ours.stdout.includes("is not supported") && manual.includes(`| \`${name}\` |`),
    };
    if (!outcomes[kind as keyof typeof outcomes]())
      differences.push(`${line}\ndeposito: ${ours.stdout}MinIO: ${theirs.stdout}`);
  }
  assert.equal(differences.length, 0, differences.join("\n"));

  for (const family of ["user", "user svcacct", "user sts", "accesskey", "group", "policy"]) {
    const { stdout } = await mc(server.ports.s3, `admin ${family} --help`);
    const names = /COMMANDS:(.*?)FLAGS:/s.exec(stdout)?.[1]?.match(/(?<=^ +)[\w-]+/gm);
    assert.ok(names, stdout);
    for (const name of names) assert.ok(lines.includes(`admin ${family} ${name} `), `no line runs ${family} ${name}`);
  }
});

/** Leaves out the time of the call, and the order of lines and lists. */
function comparable(stdout: string): unknown {
  return JSON.parse(`[${stdout.trim().split("\n").join()}]`, (name, value: unknown) => {
    if (name === "timestamp") return undefined;
    // Some releases of MinIO leave the other fields of this list empty.
    const fields = name === "svcaccs" ? ["accessKey", "expiration"] : null;
    return Array.isArray(value) ? value.map((each) => JSON.stringify(each, fields)).sort() : value;
  });
}
