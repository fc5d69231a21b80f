/** The document of a bucket's quota. */

import { z } from "zod";

const bytes = z.int().nonnegative().default(0);
const noRate = z.literal(0, "must be 0: a quota limits only a bucket's size").optional();

/** A quota as the admin API carries it and MinIO stores it. Older clients call the size `quota`. Zero means none. */
export const quotaDocument = z
  .strictObject({
    size: bytes,
    quota: bytes,
    quotatype: z.enum(["", "hard"], "must be hard: a quota never deletes objects").optional(),
    rate: noRate,
    requests: noRate,
  })
  .transform(({ size, quota }) => size || quota || undefined);
