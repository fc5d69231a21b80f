/**
 * The minimum permissions that an access key needs for S3 operations with a request document. They are checked before
 * the document is read, so that an unauthorized request costs no parsing. The service still authorizes each change.
 */

import { prefixOf } from "../../../catalog/model/object-names.ts";
import { fileNameOf } from "../../../s3-format/object/key.ts";
import { requireBucketWrite } from "../../../service/folders/setting-rules.ts";
import {
  requireAction,
  requireAnywhere,
  requireConfigure,
  requireDeposit,
} from "../../../service/request/permissions.ts";
import { lookupNameOf, type S3Exchange } from "../exchange.ts";

/** @throws {DepositoError} `forbidden`; `file-not-found` for an object outside the key's folder */
export type RightsCheck = (request: Pick<S3Exchange, "grant" | "bucket" | "key">) => void;

export const requireAddObject: RightsCheck = (request) => requireDeposit(request.grant, fileNameOf(request));

export const requireChangeObject: RightsCheck = (request) => requireAction(request.grant, "put", lookupNameOf(request));

export const requireLockObject: RightsCheck = (request) => requireAction(request.grant, "lock", lookupNameOf(request));

/** For a document that lists objects. Each object is checked later, since an add-only key may delete restic's locks. */
export const requireAnyDelete: RightsCheck = ({ grant }) => {
  if (!grant.mayAnywhere("remove-restic-locks") && !grant.mayAnywhere("delete", { isVersion: true }))
    requireAnywhere(grant, "delete");
};

export const requireChangeBucket: RightsCheck = ({ grant, bucket }) => requireBucketWrite(grant, prefixOf(bucket));

/** For a document whose content decides which of the two actions it needs. */
export const requireChangeBucketOrRules: RightsCheck = (request) => {
  if (!request.grant.may("configure", prefixOf(request.bucket))) requireChangeBucket(request);
};

export const requireChangeRules: RightsCheck = ({ grant, bucket }) =>
  requireConfigure(grant, prefixOf(bucket), "change the rules of folders");

export const requirePublish: RightsCheck = ({ grant, bucket }) =>
  requireConfigure(grant, prefixOf(bucket), "publish folders");
