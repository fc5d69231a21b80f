/** The requests and responses of `/v1/sessions`, `/v1/links/{name}`, and `/v1/sign-in` through an OpenID provider. */

import { z } from "zod";

export const maxSessionSeconds = 12 * 3600;
/** The limit of a presigned S3 URL. */
const maxLinkSeconds = 7 * 86_400;

/** The body, which may be omitted. */
export const sessionRequest = z
  .strictObject({
    expiresInSeconds: z
      .int()
      .min(1)
      .max(maxSessionSeconds)
      .default(maxSessionSeconds)
      .meta({ description: "How long the token is valid" }),
  })
  .meta({ id: "SessionRequest" });
export type SessionRequest = z.input<typeof sessionRequest>;

export const session = z
  .object({
    token: z.string().meta({ description: "Send it in place of the secret or the admin token that requested it" }),
    expiresAt: z.iso.datetime().meta({ description: "Never later than the expiry of the access key" }),
  })
  .meta({ id: "Session" });
export type SessionJson = z.infer<typeof session>;

export const linkRequest = z
  .strictObject({
    expiresInSeconds: z.int().min(1).max(maxLinkSeconds).meta({ description: "How long the link is valid" }),
    contentType: z
      .string()
      .regex(/^[\w.+-]{1,127}\/[\w.+-]{1,127}$/, "must be one media type without parameters, such as application/pdf")
      .optional()
      .meta({ description: "The media type with which the link serves the file, whatever type the file has by then" }),
    throughProxy: z.boolean().default(false).meta({
      description: "Sign for the `proxyShareUrl` of `GET /v1/cluster`, if the node reports one",
    }),
    atPublicAddress: z.boolean().default(false).meta({
      description: "If the node has a `consoleUrl` but no `s3.url`, start the link with `consoleUrl`",
    }),
  })
  .meta({ id: "LinkRequest" });

export const link = z
  .object({
    url: z.string().meta({ description: "A presigned S3 URL, with which anyone can retrieve the file" }),
    expiresAt: z.iso.datetime().meta({ description: "Never later than the expiry of the access key" }),
  })
  .meta({ id: "Link" });
export type LinkJson = z.infer<typeof link>;

export const signInOptions = z
  .object({ provider: z.string().nullable().meta({ description: "The provider's display name, if there is one" }) })
  .meta({ id: "SignInOptions" });
export type SignInOptionsJson = z.infer<typeof signInOptions>;

export const signInStartRequest = z
  .strictObject({
    baseUrl: z
      .url({ protocol: /^https?$/ })
      .max(1000)
      .meta({ description: "The URL at which the browser reaches this API, with a proxy's scheme and path" }),
  })
  .meta({ id: "SignInStartRequest" });

export const signInStart = z
  .object({ url: z.string().meta({ description: "The provider's page, to which the browser goes next" }) })
  .meta({ id: "SignInStart" });
export type SignInStartJson = z.infer<typeof signInStart>;

export const signInFinishRequest = z
  .strictObject({ query: z.string().meta({ description: "The query that the provider sent to `/oauth_callback`" }) })
  .meta({ id: "SignInFinishRequest" });

export const signInFinish = z
  .object({ ...session.shape, id: z.string().meta({ description: "Send it as the user name, with the token" }) })
  .meta({ id: "SignInFinish" });
export type SignInFinishJson = z.infer<typeof signInFinish>;
