/**
 * The least that a key needs for an operation with a document. It is checked before the document is read, so that a key without the right
 * costs no parsing. The depot still decides each change.
 */
import { forbidden, requireDeposit, requireWhole, requireWrite } from "../../depot/allowed.ts";
import { requireBucketWrite } from "../../depot/folders/buckets.ts";
import { fileNameOf, prefixOf, type S3Exchange, soughtNameOf } from "./exchange.ts";

/** @throws {DepositoError} `forbidden`; `file-not-found` for an object outside the key's folder */
export type RightsCheck = (request: Pick<S3Exchange, "grant" | "bucket" | "key">) => void;

export const mayAddObject: RightsCheck = (request) => requireDeposit(request.grant, fileNameOf(request));

export const mayChangeObject: RightsCheck = (request) => requireWrite(request.grant, soughtNameOf(request));

/** For a document that names objects: each of them is checked later. */
export const mayChangeSomething: RightsCheck = ({ grant }) => {
  if (!grant.may("add")) throw forbidden("only read");
};

export const mayChangeBucket: RightsCheck = ({ grant, bucket }) => requireBucketWrite(grant, prefixOf(bucket));

export const mayChangeRules: RightsCheck = ({ grant }) => requireWhole(grant, "change the rules of folders");

export const mayPublish: RightsCheck = ({ grant }) => requireWhole(grant, "publish folders");
