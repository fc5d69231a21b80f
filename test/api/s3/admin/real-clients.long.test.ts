import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { InProcessServer, root, rootVariables } from "../../../server/in-process-server.ts";
import { lacksOpenssl, TestAuthority } from "../../../support/certificates.ts";
import { testEncryptionKey } from "../../../support/cluster-options.ts";
import { startOidcProvider } from "../../../support/oidc-provider.ts";

const run = promisify(execFile);
const lacks = (program: string, ...args: string[]) =>
  spawnSync(program, args).status !== 0 && `NOT RUN: there is no ${program}`;

const policy = JSON.stringify({
  Version: "2012-10-17",
  Statement: [
    { Effect: "Allow", Action: ["s3:GetObject", "s3:PutObject"], Resource: ["arn:aws:s3:::example*/*"] },
    {
      Effect: "Allow",
      Action: ["s3:CreateBucket", "s3:DeleteBucket", "s3:GetBucketLocation", "s3:ListBucket"],
      Resource: ["arn:aws:s3:::example*"],
    },
  ],
});

/** The calls that MinIO's Helm chart makes after each install and upgrade. */
const helmHooks = `
mc admin policy info store example >/dev/null 2>&1 || echo "no policy"
mc admin policy create store example policy.json
mc admin user info store console >/dev/null 2>&1 || printf 'console\\nconsole123\\n' | mc admin user add store
mc admin policy attach store consoleAdmin --user=console
mc admin user svcacct info store console-svcacct >/dev/null 2>&1 ||
  mc admin user svcacct add --access-key console-svcacct --secret-key console123 --policy policy.json store console`;

test("mc admin: the real mc manages users, policies and service accounts", {
  skip: lacks("mc", "--json", "--version"),
}, async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  writeFileSync(join(server.folder, "policy.json"), policy);
  const env = { PATH: process.env["PATH"], MC_CONFIG_DIR: join(server.folder, "mc"), HOME: server.folder };
  const sh = async (script: string) => (await run("sh", ["-ec", script], { env, cwd: server.folder })).stdout;
  const alias = (name: string, id: string, secret: string) =>
    sh(`mc alias set --api S3v4 ${name} ${server.s3Url} ${id} '${secret}'`);
  await alias("store", root.id, root.secret);

  assert.match(await sh(helmHooks), /no policy.*Added user `console`.*Access Key: console-svcacct/s);
  assert.doesNotMatch(await sh(helmHooks), /no policy|Added user|Access Key/);
  for (const id of ["console", "console-svcacct"]) {
    await alias("published", id, "console123");
    await assert.rejects(sh("mc mb published/example-1"), /default password/);
  }

  await sh("mc admin user add store ana 'a password'; mc admin policy attach store example readonly --user ana");
  await alias("ana", "ana", "a password");
  assert.match(await sh("mc mb ana/example-1; mc cp policy.json ana/example-1; mc ls ana/example-1"), /policy\.json/);
  await assert.rejects(sh("mc rm ana/example-1/policy.json"), /this (?:key|user) may|Access Denied/);
  await assert.rejects(sh("mc admin user ls ana"), /may not make admin calls/);
  assert.match(await sh("mc admin user disable store ana; mc admin user ls store"), /disabled +ana +example,readonly/);
  assert.match(await sh("mc admin user enable store ana; mc admin user info store ana"), /Status: enabled/);
  assert.match(await sh("mc admin policy ls store"), /^example$/m);
  assert.deepEqual(JSON.parse(await sh("mc admin policy info store example")).Policy, JSON.parse(policy));

  const { accessKey } = JSON.parse(await sh("mc --json admin user svcacct add store ana --name backup"));
  assert.match(await sh("mc admin user svcacct ls store ana"), new RegExp(`${accessKey} +\\| no-expiry`));
  assert.match(await sh(`mc admin user svcacct info store ${accessKey}`), /ParentUser: ana.*Policy: implied/s);
  await sh(`mc admin user svcacct rm store ${accessKey}`);
  assert.match(await sh("mc admin accesskey create store"), /Secret Key/);

  const info = await sh("mc admin info store");
  assert.match(info, /Version: deposito.*Drives: 1\/1 OK.*1 Bucket, 1 Object/s);
  await sh("mc admin group add store staff ana; mc admin policy attach store writeonly --group staff");
  assert.match(await sh("mc admin group ls store; mc admin group info store staff"), /staff.*writeonly.*ana/s);
  assert.match(await sh("mc admin user info store ana"), /MemberOf: \[staff\]/);
  assert.match(await sh("mc admin user svcacct add ana ana"), /Secret Key/);
  await sh("mc admin group disable store staff; mc admin group rm store staff ana; mc admin group rm store staff");
  await assert.rejects(sh("mc admin policy rm store example"), /Unable to remove policy/);
  await sh("mc admin policy detach store example --user ana; mc admin policy rm store example");
  assert.doesNotMatch(await sh("mc admin user remove store ana >/dev/null; mc admin user ls store"), /ana/);
});

const pythonScript = `
import json, sys
from minio import MinioAdmin
from minio.credentials import StaticProvider
from minio.error import MinioAdminException

endpoint, key, secret, policy = sys.argv[1:]
policy = json.loads(policy)
admin = MinioAdmin(endpoint=endpoint, credentials=StaticProvider(key, secret), secure=False)
admin.user_add("ana", "a password")
admin.policy_add("example", policy=policy)
assert json.loads(admin.policy_info("example")) == json.loads(admin.policy_list())["example"] == policy
admin.policy_set("readonly", user="ana")
assert json.loads(admin.attach_policy(["example"], user="ana"))["policiesAttached"] == ["example"]
admin.detach_policy(["readonly"], user="ana")
admin.user_disable("ana")
assert json.loads(admin.user_list()) == {"ana": {"policyName": "example", "status": "disabled"}}
admin.user_enable("ana")
assert json.loads(admin.user_info("ana"))["status"] == "enabled"

# Both the request and the response take two chunks.
large = {**policy, "Id": "x" * 17000}
account = json.loads(admin.add_service_account(policy=large, name="backup"))["credentials"]["accessKey"]
assert json.loads(json.loads(admin.get_service_account(account))["policy"]) == large
assert [each["accessKey"] for each in json.loads(admin.list_service_account(key))["accounts"]] == [account]
admin.delete_service_account(account)

admin.user_remove("ana")
admin.policy_remove("example")
try:
    admin.user_info("ana")
except MinioAdminException as error:
    print(json.loads(admin.info())["mode"], error)`;

test("mc admin: MinIO's Python library makes the same calls", {
  skip: lacks("python3-minio", "-c", "import minio"),
}, async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const args = [`127.0.0.1:${server.ports.s3}`, root.id, root.secret, policy];
  const { stdout } = await run("python3-minio", ["-c", pythonScript, ...args]);
  assert.match(stdout, /^online .*404.*XMinioAdminNoSuchUser/);
});

test("mc admin: the real mc scrapes with its own token, and prints why a call is not supported", {
  skip: lacks("mc", "--json", "--version"),
}, async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const MC_HOST_s = server.s3Url.replace("//", `//${root.id}:${root.secret}@`);
  const env = { PATH: process.env["PATH"], MC_CONFIG_DIR: join(server.folder, "mc"), HOME: server.folder, MC_HOST_s };
  const mc = async (line: string) => (await run("mc", line.split(" "), { env })).stdout;

  assert.match(await mc("admin prometheus metrics s"), /^minio_cluster_capacity_raw_total_bytes\{.*\} [1-9]/m);
  assert.match(await mc("ping --distributed --count 1 s"), /status=ok/);
  await assert.rejects(mc("admin trace --call storage s"), { code: 1, stderr: /only requests are traced/ });
  await assert.rejects(mc("admin logs s"), { code: 1, stderr: /the admin call GET \w+ is not supported/ });
  await assert.rejects(mc("admin scanner status --json s"), { code: 1, stdout: /GET metrics is not supported/ });
});

const customerKey = "the customer's key, of 32 bytes.";

/** Each stores `large`, in parts, with every kind of encryption, and reads it back. */
const encryptingScripts = {
  mc: `
key=${Buffer.from(customerKey).toString("hex")}
mc mb s/by-mc
mc encrypt set sse-kms test-key s/by-mc
mc encrypt info s/by-mc | grep test-key
mc cp large s/by-mc/default
mc stat s/by-mc/default | grep SSE-KMS
mc encrypt clear s/by-mc
mc cp --enc-s3 s/by-mc/s3 s/by-mc/default s/by-mc/s3
mc stat s/by-mc/s3 | grep SSE-S3
mc cp --enc-c s/by-mc/c=$key large s/by-mc/c
if mc cat s/by-mc/c >/dev/null; then exit 1; fi
mc cat --enc-c s/by-mc/c=$key s/by-mc/c | cmp large
mc cat s/by-mc/s3 | cmp large`,
  aws: `
key="${customerKey}"
aws() { command aws --endpoint-url "$AWS_ENDPOINT_URL" "$@"; }
aws s3 mb s3://by-aws
aws s3 cp large s3://by-aws/c --sse-c --sse-c-key "$key"
aws s3 cp s3://by-aws/c - --sse-c --sse-c-key "$key" | cmp large
aws s3 cp s3://by-aws/c s3://by-aws/s3 --sse-c-copy-source --sse-c-copy-source-key "$key" --sse AES256
aws s3 cp s3://by-aws/s3 s3://by-aws/kms --sse aws:kms --sse-kms-key-id test-key
aws s3api head-object --bucket by-aws --key kms | grep arn:aws:kms:test-key
aws s3 cp s3://by-aws/kms - | cmp large`,
};

test("Encryption: real programs use each kind over TLS", { skip: lacksOpenssl }, async (t) => {
  const server = await InProcessServer.create(t);
  const { folder } = server;
  const authority = new TestAuthority(folder);
  const { certificate, key } = authority.issue();
  copyFileSync(certificate, join(folder, "public.crt"));
  copyFileSync(key, join(folder, "private.key"));
  writeFileSync(join(folder, "large"), randomBytes(17 * 1024 * 1024));
  await server.start({ ...rootVariables(), MINIO_KMS_SECRET_KEY: testEncryptionKey }, { certsDir: folder });
  const host = `127.0.0.1:${server.ports.s3}`;
  const env = {
    PATH: process.env["PATH"],
    HOME: folder,
    SSL_CERT_FILE: authority.caFile,
    MC_HOST_s: `https://${root.id}:${root.secret}@${host}`,
    AWS_CA_BUNDLE: authority.caFile,
    AWS_ENDPOINT_URL: `https://${host}`,
    AWS_ACCESS_KEY_ID: root.id,
    AWS_SECRET_ACCESS_KEY: root.secret,
    AWS_DEFAULT_REGION: "us-east-1",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  const skips = { mc: lacks("mc", "--json", "--version"), aws: lacks("aws", "--version") };
  for (const program of ["mc", "aws"] as const)
    await t.test(program, { skip: skips[program] }, async () => {
      await run("sh", ["-ec", encryptingScripts[program]], { env, cwd: folder });
    });
  assert.ok(!server.log.join().includes(btoa(customerKey)));
});

/** Prints the ids of the keys of three uploads. Before the third, the SDK is made to see that its key is due. */
const renewingPython = (laterMinutes: number, setup: string) => `
import datetime, io, os, types
class AnyTime(type):
    __instancecheck__ = lambda _, value: isinstance(value, datetime.datetime)
class Later(datetime.datetime, metaclass=AnyTime):
    now = classmethod(lambda _, zone=None: datetime.datetime.now(zone) + datetime.timedelta(minutes=${laterMinutes}))
    utcnow = classmethod(lambda self: self.now(datetime.timezone.utc).replace(tzinfo=None))
${setup}
for is_later in [False, False, True]:
    real = module.datetime
    if is_later: module.datetime = later
    key_id()
    module.datetime = real
    upload()
    print(key_id())`;

const renewingSdks = {
  boto3: {
    command: ["python3", "-c"],
    // An older boto3 ignores AWS_ENDPOINT_URL, and would call Amazon.
    probe: "import boto3; from botocore.configprovider import ConfiguredEndpointProvider",
    script: renewingPython(
      50,
      `
import boto3, botocore.credentials as module
later = types.SimpleNamespace(**{**vars(datetime), "datetime": Later})
session = boto3.Session()
s3 = session.client("s3")
key_id = lambda: session.get_credentials().access_key
upload = lambda: s3.put_object(Bucket="data", Key="a", Body=b"a")`,
    ),
  },
  "minio-py": {
    command: ["python3-minio", "-c"],
    probe: "import minio",
    script: renewingPython(
      60,
      `
from minio import Minio
from minio.credentials import AssumeRoleProvider, IamAwsProvider, credentials as module
later, url = Later, os.environ["AWS_ENDPOINT_URL"]
if "AWS_WEB_IDENTITY_TOKEN_FILE" in os.environ: keys = IamAwsProvider(custom_endpoint=url)
else: keys = AssumeRoleProvider(sts_endpoint=url, access_key="${root.id}", secret_key="${root.secret}")
s3 = Minio(endpoint=url.removeprefix("http://"), credentials=keys, secure=False)
key_id = lambda: keys.retrieve().access_key
upload = lambda: s3.put_object(bucket_name="data", object_name="a", data=io.BytesIO(b"a"), length=1)`,
    ),
  },
  JavaScript: {
    command: ["node-aws-sdk", "-e"],
    probe: "require('@aws-sdk/client-s3')",
    script: `
const s3 = new (require("@aws-sdk/client-s3").S3)({ forcePathStyle: true });
(async () => {
  for (const isLater of [false, false, true]) {
    const key = await s3.config.credentials();
    if (isLater) key.expiration.setTime(Date.now());
    // It renews in the background.
    while (isLater && (await s3.config.credentials()).accessKeyId === key.accessKeyId) await new Promise(setImmediate);
    await s3.putObject({ Bucket: "data", Key: "a", Body: "a" });
    console.log((await s3.config.credentials()).accessKeyId);
  }
})();`,
  },
} as const;

test("Temporary keys: real SDKs fetch and renew them, by AssumeRole and with a token file", async (t) => {
  const [server, provider] = [await InProcessServer.create(t), await startOidcProvider()];
  const { configUrl, clientId } = provider.settings;
  await server.start({
    ...rootVariables(),
    DEPOSITO_OPENID_CONFIG_URL: configUrl,
    DEPOSITO_OPENID_CLIENT_ID: clientId,
  });
  await server.s3("PUT", "/data");
  const [configFile, tokenFile] = [join(server.folder, "config"), join(server.folder, "token")];
  const role = "arn:aws:iam::123456789012:role/job";
  const parent = `[profile parent]\naws_access_key_id = ${root.id}\naws_secret_access_key = ${root.secret}`;
  writeFileSync(configFile, `${parent}\n[profile job]\nsource_profile = parent\nrole_arn = ${role}\n`);
  writeFileSync(tokenFile, `${await provider.token({ sub: "job", policy: "readwrite" })}\n`);
  const ways = {
    AssumeRole: { AWS_CONFIG_FILE: configFile, AWS_PROFILE: "job" },
    "token file": { AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile, AWS_ROLE_ARN: role },
  };
  const common = {
    PATH: process.env["PATH"],
    HOME: server.folder,
    AWS_ENDPOINT_URL: server.s3Url,
    AWS_REGION: "us-east-1",
    AWS_DEFAULT_REGION: "us-east-1",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  for (const [name, { command, probe, script }] of Object.entries(renewingSdks)) {
    const [program, flag] = command;
    const skip = lacks(program, flag, probe);
    for (const [way, variables] of Object.entries(ways))
      await t.test(`${name}, ${way}`, { skip }, async () => {
        const { stdout } = await run(program, [flag, script], { env: { ...common, ...variables } });
        assert.match(stdout, /^(ASIA\w+)\n\1\n(?!\1)ASIA\w+\n$/);
      });
  }
});
