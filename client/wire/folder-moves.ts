/** The JSON of the requests that move a folder. */

import { z } from "zod";
import { fileRecord, partialMark } from "../wire.ts";
import { refusedFile } from "./batch.ts";
import { consequences } from "./consequence.ts";
import { rulesMove, rulesMoved } from "./rules.ts";

/** The body of `POST /v1/moves`. */
export const folderMove = z
  .strictObject({
    ...rulesMove.shape,
    overwrite: z.boolean().default(true).meta({ description: "If false, a file whose new name is taken stays" }),
  })
  .meta({ id: "FolderMove" });

/** The response to `POST /v1/moves`. A dry run has only `consequences`. */
export const startedMove = z.object({ rules: rulesMoved.optional(), consequences }).meta({ id: "StartedMove" });
export type StartedMove = z.infer<typeof startedMove>;

const { name, version, etag } = fileRecord.shape;
const movedFile = z.object({ name, outcome: z.literal("moved"), to: name, version, etag, replaced: z.boolean() });
export type MovedFile = z.infer<typeof movedFile>;

/** The response to `POST /v1/moves/steps`. */
export const moveStep = z
  .object({
    files: z.array(z.union([movedFile, refusedFile])),
    end: z
      .object({
        hasFilesLeft: z.boolean().meta({ description: "True if files were refused, or stored in `from` meanwhile" }),
        rules: rulesMoved.optional(),
        ...partialMark.shape,
      })
      .optional()
      .meta({ description: "Present once the move has ended" }),
  })
  .meta({ id: "MoveStep" });
export type MoveStep = z.infer<typeof moveStep>;
