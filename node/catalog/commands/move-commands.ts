/** The types and layouts of the commands that record a folder's move. The files themselves move by `edit`. */

import { optional } from "../codec/layouts.ts";
import { type FolderMove, type MoveOrder, moveOrderLayout } from "../folders/folder-moves.ts";
import { featureLevels } from "../model/level.ts";

export type MoveCommand =
  | ({ readonly type: "start-move" } & MoveOrder)
  /** Without `after`, the move has ended. */
  | ({ readonly type: "advance-move"; readonly after: string | undefined } & Pick<
      FolderMove,
      "clientId" | "from" | "since"
    >);

const level = featureLevels.folderMoves;
const { clientId, from: name, checkedAt: index } = moveOrderLayout;

export const moveCommandLayouts = {
  "start-move": { level, fields: moveOrderLayout },
  "advance-move": { level, fields: { clientId, from: name, since: index, after: optional(name) } },
} as const;
