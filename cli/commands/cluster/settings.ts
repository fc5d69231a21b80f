/** `deposito settings`: shows or changes the settings of the whole store. */

import { type Command, Option } from "commander";
import type { ServerEncryption } from "../../../client/wire/rules.ts";
import type { StoreSettingsJson } from "../../../client/wire/store-settings.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { DeletingPeriod } from "../../options/deleting-period.ts";
import { durationParser } from "../../options/duration.ts";
import { idleUploadsText } from "../../output/cluster-status.ts";
import { plainFilesLines } from "../../output/plain-files.ts";
import type { CommonOptions } from "../../session.ts";

interface SettingsOptions extends CommonOptions {
  readonly idleUploads?: number;
  readonly encryption?: ServerEncryption | "off";
}

const maxDays = 36_500;
const daySeconds = 86_400;

export function addSettings(program: Command): void {
  clusterCommand(
    program
      .command("settings")
      .summary("show or change the cluster's settings")
      .description(
        "Shows the settings of the whole cluster. Changing one requires an administrator of the cluster, or the admin token.",
      )
      .addOption(
        new DeletingPeriod(
          "--idle-uploads <time>",
          "abort an S3 multipart upload that has received no part for this long, such as 7d, unless its bucket has its own period; 0 means never",
          (text) => (text === "0" ? 0 : durationParser(maxDays)(text) / daySeconds),
        ),
      )
      .addOption(
        new Option(
          "--encryption <kind>",
          "encrypt all new files with the cluster's key; off leaves it to folder rules and requests",
        ).choices(["sse-s3", "sse-kms", "off"]),
      ),
    { "--idle-uploads": "always", "--encryption": "always" },
  ).run(async (session, { idleUploads, encryption }: SettingsOptions) => {
    const { output, signal } = session;
    const edit = { idleUploadsDays: idleUploads, encryption: encryption === "off" ? null : encryption };
    const settings: StoreSettingsJson =
      (idleUploads ?? encryption) === undefined
        ? (await session.clusterView().cluster({ signal })).settings
        : await session.operator().editSettings(edit, { signal });
    const { encryptsAll, encryptsByRule } = output.texts.cluster;
    const encrypts = settings.encryption === undefined ? encryptsByRule : encryptsAll(settings.encryption);
    output.result(settings, [idleUploadsText(settings, output.texts), encrypts]);
    if (!edit.encryption || output.isJson) return;
    for (const line of plainFilesLines(await session.operator().plainFiles({ signal }), output.texts))
      output.note(line);
  });
}
