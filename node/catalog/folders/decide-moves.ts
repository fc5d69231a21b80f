/** Decides the commands that start, advance and end the move of a folder. */

import type { LogIndex } from "../../base/ids.ts";
import type { CommandOf } from "../commands/command-types.ts";
import { compareNames } from "../model/names.ts";
import type { Outcome } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { folderMoveKey } from "../tables/keys.ts";
import { encodeFolderMove, readFolderMove } from "./folder-moves.ts";

/** Has no effect if the folder is being moved already. The proposer reads the row to see whose move that is. */
export function decideStartMove(draft: Draft, since: LogIndex, order: CommandOf<"start-move">): Outcome {
  const { clientId, from } = order;
  if (readFolderMove(draft, clientId, from) === undefined)
    draft.write(folderMoveKey(clientId, from), encodeFolderMove({ ...order, since, after: "" }));
  return { type: "done" };
}

/** Two nodes may work on one move, so a late report neither takes it back nor changes a later move of that folder. */
export function decideAdvanceMove(draft: Draft, { clientId, from, since, after }: CommandOf<"advance-move">): Outcome {
  const move = readFolderMove(draft, clientId, from);
  if (move?.since === since && (after === undefined || compareNames(after, move.after) > 0))
    draft.write(folderMoveKey(clientId, from), after === undefined ? undefined : encodeFolderMove({ ...move, after }));
  return { type: "done" };
}
