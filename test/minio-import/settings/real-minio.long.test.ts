import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { allRights } from "../../../node/catalog/model/rights.ts";
import { Digest } from "../../../node/minio-import/digest.ts";
import { openVolume } from "../../../node/minio-import/format/volume.ts";
import { dayMs } from "../../../node/service/folders/lifecycle/folder-rules.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { lacks, startRealMinio } from "../support/real-minio.ts";
import { root } from "../support/s3-port.ts";
import { documentOf, importSettings, secret } from "./system-volume.ts";

const usualSetUp = (policyFile: string) => `
mb minio/web minio/logs
mb --with-lock minio/vault
retention set --default governance 3d minio/vault
anonymous set download minio/web
anonymous set download minio/logs/open/
tag set minio/web team=shop
ilm rule add --expire-days 30 minio/logs
ilm rule add --expire-days 1 --tags a=b minio/vault
ilm rule add --expire-days 2 --size-gt 1KiB minio/vault
ilm rule add --noncurrent-expire-newer 3 minio/vault
event rm --force minio/logs
quota set minio/logs --size 1GiB
quota clear minio/logs
quota set minio/web --size 1KiB
admin policy create minio docs ${policyFile}
admin user add minio anna ${secret}
admin user add minio bob ${secret}
admin user add minio carl ${secret}
admin policy attach minio consoleAdmin --user anna
admin group add minio team bob
admin policy attach minio docs --group team
admin user disable minio carl
admin user svcacct add minio ${root.clientId} --access-key of-root --secret-key ${secret} --name backup
admin user svcacct add minio anna --access-key edited --secret-key ${secret}
admin user svcacct edit minio edited --policy ${policyFile}`;

for (const diskCount of [1, 4])
  test(`Import: the usual settings of real MinIO are taken over without a problem (disks: ${diskCount})`, {
    skip: lacks("minio", "mc"),
  }, async (t) => {
    const folder = temporaryFolder(t);
    const disks = Array.from({ length: diskCount }, (_, at) => join(folder, `disk${at}`));
    const open = () => openVolume(disks, (problem) => assert.fail(problem.reason));
    const minio = await startRealMinio(t, disks);
    writeFileSync(join(folder, "docs.json"), JSON.stringify(documentOf("docs/*")));
    for (const line of usualSetUp(join(folder, "docs.json")).trim().split("\n")) await minio.mc(...line.split(" "));
    const listing = (await minio.s3.call("GET", "/")).bytes.toString();
    await minio.stop();

    const { service, grant, problems, rightsOf } = await importSettings(t, await open());
    const row = (name: string) => service.buckets.row(grant, `${name}/`);
    assert.deepEqual(problems, []);
    assert.deepEqual([row("web")?.settings?.quotaBytes, row("logs")?.settings?.quotaBytes], [1024, undefined]);
    assert.equal(row("web")?.createdAt, Date.parse(/web<\/Name><CreationDate>([^<]+)/.exec(listing)?.[1] ?? ""));
    assert.deepEqual([row("web")?.settings?.tags, row("web")?.publication?.reads], [{ team: "shop" }, ["*"]]);
    assert.deepEqual([row("logs")?.rules?.removeAfterMs, row("logs")?.publication?.lists], [30 * dayMs, ["open/"]]);
    assert.deepEqual(
      row("vault")?.rules?.filtered?.map((rule) => rule.tags ?? rule.largerThanBytes ?? rule.keepsNewest),
      [[{ key: "a", value: "b" }], 1024, 3],
    );
    assert.deepEqual(row("vault")?.rules?.retention, { mode: "governance", forMs: 3 * dayMs });
    for (const id of ["anna", "of-root"]) assert.deepEqual(await rightsOf(id), allRights);
    for (const id of ["bob", "edited"]) assert.deepEqual(await rightsOf(id), [{ prefix: "docs/", actions: ["get"] }]);
    await assert.rejects(rightsOf("carl"), { code: "unauthenticated" });

    const digest = async () => String(await Digest.ofSettings(await open()));
    const imported = await digest();
    const restarted = await startRealMinio(t, disks);
    assert.equal(await digest(), imported, "a start of MinIO changes no setting");
    for (const line of ["admin user enable minio carl", "anonymous set none minio/web"]) {
      const before = await digest();
      await restarted.mc(...line.split(" "));
      assert.notEqual(await digest(), before, line);
    }
    await restarted.stop("SIGKILL");
  });
