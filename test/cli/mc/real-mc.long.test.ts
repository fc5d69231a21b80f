import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { findMc } from "../../image/support/image.ts";
import { InProcessServer, root, rootVariables } from "../../server/in-process-server.ts";
import { runCommand } from "../../support/run-deposito.ts";

// Both programs run the same lines against one server. In a line, `%` stands for a word that differs between them, so
// that each has its own buckets and users. A line that starts with `real` prepares or inspects with MinIO's client, and
// of one marked `code` only the exit code is compared. mc.test.ts has the lines that must fail although MinIO's client
// succeeds with this server, such as `mb` of a bucket that exists.
const lines = `
  alias set s URL ID SECRET
  alias set wrong URL ID wrong-secret
  alias set wrong URL ID wrong-secret --api S3v4
  --json alias set other URL/ ID SECRET
  alias set 1st URL ID SECRET
  alias set deep URL/path ID SECRET
  alias list s
  alias ls s --json
  alias remove other
  alias rm other
  alias ls other
  ready s
  ready missing
  mb wrong/%-one
  --quiet --insecure mb s/%-one
  mb -p s/%-one --json
  mb --with-lock s/%-one
  mb --with-lock --ignore-existing s/%-one
  mb --with-lock --region eu-west-1 s/%-locked
  real version info s/%-locked
  mb s/UPPER_CASE s/%-two
  mb s
  mb --with-versioning -p s/%-two
  version info s/%-two --json
  version info s/%-one
  version enable s/%-one
  version suspend s/%-one
  version info s/%-one
  version enable s/%-missing
  code stat s/%-one
  code stat s/%-missing
  quota info s/%-one
  quota set s/%-one --size 2GiB
  quota info s/%-one
  quota set --size 1.5gb s/%-one --json
  quota info s/%-one --json
  quota set s/%-one --size much
  quota set s/%-missing --size 1k
  quota clear s/%-one
  quota info s/%-one --json
  event ls s/%-one
  event add s/%-one arn:minio:sqs::hook:webhook --event put,delete
  event add s/%-one arn:minio:sqs::hook:webhook --event put,delete
  event add s/%-one arn:minio:sqs::hook:webhook --event put,delete -p
  event add s/%-one arn:minio:sqs::hook:webhook --event put,get,delete -p
  event add s/%-one arn:minio:sqs::hook:webhook --event put --prefix a&b/ --suffix .jpg --json
  event add s/%-one arn:minio:sqs::hook:webhook --event put --prefix a&b/ --suffix .jpg -p
  event add s/%-one arn:minio:sqs::hook:webhook --event get
  event add s/%-one arn:minio:sqs::other:webhook --event put
  event ls s/%-one
  event list s/%-one arn:minio:sqs::hook:webhook --json
  event rm s/%-one arn:minio:sqs::hook:webhook --event put
  event rm s/%-one arn:minio:sqs::hook:webhook --event put,delete --json
  real event ls s/%-one
  event rm s/%-one
  event remove s/%-one --force
  event ls s/%-one
  mb s/%-files/dir/sub
  real code cp policy.json s/%-files/a+b&ü.json
  real code cp large s/%-files/dir/large
  ls s/%-files
  ls s/%-files/dir
  ls s/%-files/dir/sub/
  ls s/%-files/a+
  ls s/%-files/nothing/
  ls --recursive s/%-files/di
  ls -r s/%-files --json
  ls s/%-missing
  anonymous get s/%-one
  policy set download s/%-one --json
  anonymous set public s/%-one
  real anonymous get s/%-one
  anonymous set upload s/%-one
  real anonymous get s/%-one
  anonymous set none s/%-one
  anonymous set upload s/%-one/in/
  anonymous set public s/%-one/open/
  real anonymous get s/%-one/in/
  real anonymous get s/%-one/open/
  anonymous get s/%-one/open/
  anonymous set download s/%-one/open/
  anonymous set none s/%-one/in/
  anonymous set none s/%-one/open/
  anonymous set none s/%-one
  anonymous set download s/%-one
  real anonymous get s/%-one
  anonymous get s/%-one/dir
  anonymous set private s/%-one --json
  real anonymous get s/%-one
  anonymous set download s/%-files/dir/
  anonymous set download s/%-files/other
  anonymous get s/%-files
  anonymous get s/%-files/dir/
  anonymous set none s/%-files/other
  anonymous set none s/%-files
  anonymous set download s/%-missing
  alias set nobody URL
  ls nobody/%-files/dir/
  ls nobody/%-files/other
  ls nobody/%-files
  ls nobody/%-one
  admin user info s %-ana
  admin user add s %-ana short
  admin user add s %-ana a-password
  admin user add --json -- s %-ana -a/pass+word
  admin policy info s %-read
  admin policy create s %-read policy.json
  admin policy create s %-read missing.json
  admin policy attach s %-read --user %-ana
  admin policy attach s %-read --user=%-ana
  admin policy attach s readonly writeonly --user %-ana --json
  admin policy attach s %-missing --user %-ana
  admin policy detach s readonly writeonly --user %-ana
  admin policy detach s readonly --user %-ana
  code admin policy info s %-read
  admin user disable s %-ana
  admin user info s %-ana
  admin user enable s %-ana
  admin user info s %-ana --json
  admin user svcacct ls s %-ana
  admin user svcacct add --access-key %-app --secret-key a-secret-key s %-ana
  admin user svcacct add --access-key %-app --secret-key a-secret-key s %-ana
  code admin user svcacct info s %-app
  admin user svcacct rm s %-app
  admin user svcacct info s %-app
  admin user svcacct add s %-ana --access-key %-job --secret-key a-secret-key --policy policy.json --name n --description d --expiry DAY
  admin user svcacct info s %-job --json
  admin user svcacct edit s %-job --secret-key another-secret --policy policy.json --name m --description e --expiry DAY
  admin user svcacct disable s %-job
  admin user svcacct info s %-job --json
  admin user svcacct enable s %-job --json
  admin user svcacct set s %-app --name m
  admin user svcacct list s %-ana --json
  admin policy rm s %-read
  admin user remove s %-ana
  admin user remove s %-ana
  admin policy remove s %-read
  code admin info s
  admin info wrong
  admin user add s shared a-password
  admin user ls s
  admin user list s --json
  admin policy ls s
  ls s
  ls s --json`;

const mc = findMc();

test("mc: a job's lines have the exit codes and the output that they have with MinIO's client", {
  skip: mc === undefined && "NOT RUN: there is no mc",
}, async (t) => {
  const server = await InProcessServer.create(t);
  // No file changes in a bucket while it has a subscription, so nothing is sent.
  await server.start({
    ...rootVariables(),
    MINIO_NOTIFY_WEBHOOK_ENABLE_hook: "on",
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook: server.apiUrl,
  });
  const { folder } = server;
  const Statement = [{ Effect: "Allow", Action: ["s3:GetObject"], Resource: ["arn:aws:s3:::photos/*"] }];
  writeFileSync(join(folder, "policy.json"), JSON.stringify({ Version: "2012-10-17", Statement }));
  writeFileSync(join(folder, "large"), Buffer.alloc(123_456));
  const DAY = new Date(Date.now() + 30 * 86_400_000).toISOString().slice(0, 10);
  const values: Readonly<Record<string, string>> = { URL: server.s3Url, ID: root.id, SECRET: root.secret, DAY };
  const real = (args: readonly string[], env: Readonly<Record<string, string>>) =>
    new Promise<{ code: unknown; stdout: string }>((resolve) => {
      const options = { cwd: folder, env: { ...env, HOME: folder, TZ: "UTC" } };
      execFile(mc ?? "", args, options, (error, stdout) => resolve({ code: error?.code ?? 0, stdout })).stdin?.end();
    });
  const ours = (args: readonly string[], env: Readonly<Record<string, string>>) =>
    runCommand(["mc", "--", ...args], env, { folder });
  for (const side of ["real", "ours"]) mkdirSync(join(folder, side));

  const differences: object[] = [];
  for (const line of lines.trim().split(/\n +/)) {
    const [, byReal, onlyCode, command = ""] = /^(real )?(code )?(.*)$/.exec(line) ?? [];
    const outcome = async (side: string, program: typeof real) => {
      const args = command
        .split(" ")
        .map((word) => word.replace("%", side).replace(/^(?:URL|ID|SECRET|DAY)/, (name) => values[name] ?? ""));
      const { code, stdout } = await program(args, { MC_CONFIG_DIR: join(folder, side) });
      return { code, lines: onlyCode ? [] : comparable(stdout) };
    };
    const expected = await outcome("real", real);
    const actual = await outcome("ours", byReal ? real : ours);
    if (!isDeepStrictEqual(actual, expected)) differences.push({ line, expected, actual });
    if (byReal) assert.equal(expected.code, 0, line);
  }

  assert.equal(differences.length, 0, differences.map((each) => JSON.stringify(each)).join("\n"));
});

/** Leaves out times, the order of lines, and what deposito's mc adds to a hint. */
function comparable(stdout: string): readonly unknown[] {
  return stdout
    .replace(/\b(?:real|ours)\b/g, "%")
    .replace(/\d{4}-\d\d-\d\d[ T][\d:.]+/g, "TIME")
    .replace(/(?<=Please use 'mc anonymous').*/, "")
    .split("\n")
    .toSorted()
    .map((line): unknown => (line.startsWith("{") ? JSON.parse(line) : line.trimEnd()));
}
