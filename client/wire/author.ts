/** The JSON schema of the author of a version, a deletion or a move. */

import { z } from "zod";

const identity = z.object({
  type: z.enum(["client", "root", "anonymous", "key", "user", "person", "link"]).meta({
    description:
      "`client`: the client's own secret. `person`: somebody who signed in through the identity provider. `link`: a guest of a folder link. A session or a temporary key counts as the key or user that it was issued to",
  }),
  id: z.string().optional().meta({ description: "The id of the key, person or link, or the user's name" }),
  label: z.string().optional().meta({
    description:
      "The first 48 characters of a person's name, or of the label of a key with a generated id, at that time",
  }),
  removed: z.boolean().optional().meta({
    description: "True if the user or key has been removed since. One that has this `id` now is another",
  }),
});

export const author = identity
  .extend({
    parent: identity.optional().meta({ description: "The owner of a service account, or the maker of a link" }),
  })
  .meta({
    id: "Author",
    description:
      "Who made a change. Shown only with full access, or with the right `configure` on the file's folder. Omitted for what the cluster did by itself, for imported files, and for changes before cluster level 10",
  });
export type AuthorJson = z.infer<typeof author>;
