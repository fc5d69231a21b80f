/** The schema of the configuration's `openid`: the one identity provider of a store. */

import { z } from "zod";

const urlLike = (example: string) =>
  z
    .string()
    .refine(
      (text) => /^https?:\/\/[^\s#@/\\]+(?:\/[^\s#]*)?$/.test(text) && URL.canParse(text),
      `must be a URL such as ${example}`,
    );
const words = z.array(z.string().regex(/^[^\s,]+$/, "must be one name, without spaces or commas")).min(1);

export const openidSchema = z
  .strictObject({
    configUrl: urlLike("https://id.example.org/.well-known/openid-configuration"),
    /** Also the audience that tokens must have. */
    clientId: z.string().min(1),
    /** Public clients, and issuers of tokens for programs, have none. */
    clientSecret: z.string().min(1).optional(),
    displayName: z.string().min(1).max(64).optional(),
    redirectUri: urlLike("https://console.example.org/oauth_callback")
      .refine((text) => /^[^?]*\/oauth_callback$/.test(text), "must be a URL that ends in /oauth_callback")
      .optional(),
    scopes: words.optional(),
    /** The claim that names a person's policies. */
    claimName: z.string().min(1).optional(),
    /** Whether the provider's UserInfo endpoint adds to the claims of the token. */
    claimUserinfo: z.boolean().optional(),
    /** The policies of everybody who signs in, instead of a claim. */
    rolePolicy: z
      .array(z.string().regex(/^[^,]+$/, "must be one name, without commas"))
      .min(1)
      .optional(),
  })
  // MinIO's Helm chart always sets the default claim.
  .refine(({ claimName = "policy", rolePolicy }) => claimName === "policy" || rolePolicy === undefined, {
    path: ["rolePolicy"],
    message: "must not be set together with a claim name: choose one of them",
  });
