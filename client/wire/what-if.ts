/** JSON schemas of the HTTP API's what-if query, which predicts the effect on files of switching off given nodes. */

import { z } from "zod";

const count = z.int().nonnegative();
const counts = {
  short: count.meta({
    description: "Files that would not be safe. Includes `atRisk`, `unreachable` and `lost`",
  }),
  atRisk: count.meta({ description: "Files with a replica count above 1 that would have only one replica left" }),
  unreachable: count.meta({
    description: "Files that would be unreadable until one of the nodes returns, and lost if none returns",
  }),
  lost: count.meta({ description: "Files that already have no replica on any node" }),
};

/** The query of `GET /v1/cluster/what-if`. */
export const whatIfQuery = z.strictObject({
  nodes: z
    .string()
    .regex(/^[^,\p{Cc}]{1,300}(,[^,\p{Cc}]{1,300})*$/u, "must be a comma-separated list of node ids and machines")
    .meta({
      description:
        "The nodes, machines and remotes that would be switched off. Write `machine:NAME` or `remote:NAME` if names are the same",
      example: "n2,n3",
    }),
});

/** The response to `GET /v1/cluster/what-if`. */
export const whatIf = z
  .object({
    nodes: z.array(z.string()).meta({ description: "The given nodes, and all nodes of the given machines" }),
    remotes: z.array(z.string()).optional().meta({ description: "The given remotes. Omitted if there are none" }),
    hostedRemotes: z.array(z.string()).optional().meta({
      description:
        "The remotes that lie on the given disks or machines, and count as switched off too. For an operator, also such mirrors. Omitted if there are none",
    }),
    safe: z.boolean().meta({
      description:
        "Whether they may be switched off: nothing would stop, and no file would be unreachable. For a client, only its own files count",
    }),
    majority: z.boolean().meta({
      description: "Whether a majority of voters would remain. Without one, no file can be deposited or retrieved",
    }),
    keys: z.boolean().optional().meta({
      description:
        "Whether a node with the encryption key would remain. Without one, signed requests fail. Omitted if the cluster has no key",
    }),
    losesVoterWithKey: z.boolean().optional().meta({
      description:
        "Set if writes would go on, but no voter with the encryption key would remain. Events and remotes need one",
    }),
    writes: z.boolean().meta({
      description: "Whether deposits with the default replica count would succeed",
    }),
    files: z.object(counts),
    folders: z.array(z.object({ prefix: z.string(), ...counts })).meta({
      description: "The same counts for each of the client's affected top-level folders; empty for operators",
    }),
    names: z
      .array(z.string())
      .meta({ description: "The first 100 of the client's files that would be unreadable; empty for operators" }),
  })
  .meta({ id: "WhatIf" });
export type WhatIfJson = z.infer<typeof whatIf>;
