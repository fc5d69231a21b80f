/** The types and the layouts of the commands about the backup's mirrors. `apply/decide-mirrors.ts` decides them. */

import type { LogIndex } from "../../base/ids.ts";
import { flagOf } from "../codec/fields.ts";
import { bool, choice, type Field, integer, logIndex, repeated, rowOf, verbatim } from "../codec/layouts.ts";
import { featureLevels } from "../model/level.ts";
import type { MirrorId, MirrorSettings, ObjectId, Promotion, StorePlace } from "../model/remote-types.ts";
import type { WallMs } from "../model/types.ts";
import {
  mirrorSettingsField,
  objectIdField,
  placeLayout,
  promotionField,
  remoteIdField,
  remoteText,
} from "../remotes/remote-codec.ts";

const requests = ["remove", "empty", "cancel", "switch-now"] as const;
const steps = ["pause", "resume", "switch", "forget"] as const;

export type MirrorCommand =
  /** The mirror's id is the command's log index. */
  | {
      readonly type: "add-mirror";
      readonly place: StorePlace;
      readonly settings: MirrorSettings;
      readonly at: WallMs;
      readonly storesResponse?: true | undefined;
    }
  /** An operator's change. */
  | {
      readonly type: "set-mirror";
      readonly mirrorId: MirrorId;
      /** The command is refused unless this is still the mirror's `changedBy`. */
      readonly seen?: LogIndex | undefined;
      readonly place?: StorePlace | undefined;
      readonly settings?: MirrorSettings | undefined;
      readonly promotion?: Promotion | undefined;
      /** `remove` forgets the mirror, and `empty` first deletes its objects. `switch-now` needs `promotion`. */
      readonly request?: (typeof requests)[number] | undefined;
      readonly storesResponse?: true | undefined;
    }
  /** The leader's progress. A backup's id is `begun` before its cover is sent, and `deleted` after that has gone. */
  | {
      readonly type: "note-mirror";
      readonly mirrorId: MirrorId;
      readonly isClaimed?: true | undefined;
      /** The mirror lacks an object of its backups, so none of them counts until it has been copied again. */
      readonly hasLoss?: true | undefined;
      /** A check could not repair this object there. The backups that may need it are marked. */
      readonly damagedObject?: ObjectId | undefined;
      /** A check could not repair this backup's cover there. The backup is marked. */
      readonly damagedCover?: string | undefined;
      /** The `index` of the `suspects` that are now no worse there than in the backup. */
      readonly rechecked?: LogIndex | undefined;
      /** True also ends a promotion. */
      readonly isArchived?: boolean | undefined;
      readonly begun?: readonly string[] | undefined;
      readonly copied?: readonly string[] | undefined;
      readonly deleted?: readonly string[] | undefined;
      readonly unknownBackups?: number | undefined;
      readonly isOutranked?: boolean | undefined;
      readonly step?: (typeof steps)[number] | undefined;
    };

const level = featureLevels.mirrors;
const extra = <T>(number: number, field: Field<T>) => ({ number, level, ...field });
const flag = verbatim(flagOf);
const ids = repeated(remoteText);
const place = rowOf(placeLayout);

/** Part of the table in `command-layouts.ts`, where a command's position is its type number. Never reorder. */
export const mirrorCommandLayouts = {
  "add-mirror": {
    level,
    fields: { place, settings: mirrorSettingsField, at: integer },
    extras: { storesResponse: extra(1, flag) },
  },
  "set-mirror": {
    level,
    fields: { mirrorId: remoteIdField },
    extras: {
      storesResponse: extra(1, flag),
      seen: extra(2, logIndex),
      place: extra(3, place),
      settings: extra(4, mirrorSettingsField),
      promotion: extra(5, promotionField),
      request: extra(6, choice(requests)),
    },
  },
  "note-mirror": {
    level,
    fields: { mirrorId: remoteIdField },
    extras: {
      isClaimed: extra(1, flag),
      hasLoss: extra(2, flag),
      begun: extra(3, ids),
      copied: extra(4, ids),
      deleted: extra(5, ids),
      unknownBackups: extra(6, integer),
      step: extra(7, choice(steps)),
      damagedObject: extra(8, objectIdField),
      damagedCover: extra(9, remoteText),
      rechecked: extra(10, logIndex),
      isOutranked: { number: 11, level: featureLevels.oneKindOfStore, ...bool },
      isArchived: { number: 25, level: featureLevels.archivedMirrors, ...bool },
    },
  },
} as const;
