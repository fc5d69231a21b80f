/** The errors of AWS STS, and the documents of its responses. Its SDKs cannot parse those of S3. */

import { type S3Code, toS3Error } from "../../../s3-format/errors.ts";
import { type XmlFields, xmlDocumentWithoutNamespace } from "../../../s3-format/xml/writer.ts";
import type { Exchange } from "../../exchange.ts";
import { send } from "../../response.ts";

const statusByCode = {
  AccessDenied: 403,
  ExpiredToken: 403,
  ExpiredTokenException: 400,
  IDPCommunicationError: 400,
  IncompleteSignature: 400,
  InvalidAction: 400,
  InvalidClientTokenId: 403,
  InvalidIdentityToken: 400,
  InvalidParameterValue: 400,
  MissingParameter: 400,
  ServiceUnavailable: 503,
  SignatureDoesNotMatch: 403,
  Throttling: 400,
} as const;

type StsCode = keyof typeof statusByCode;

export class StsError extends Error {
  override readonly name = "StsError";
  readonly code: StsCode;

  constructor(code: StsCode, message: string) {
    super(message);
    this.code = code;
  }
}

const codeByS3Code: Partial<Record<S3Code, StsCode>> = {
  AccessDenied: "AccessDenied",
  AuthorizationHeaderMalformed: "IncompleteSignature",
  AuthorizationQueryParametersError: "IncompleteSignature",
  ExpiredToken: "ExpiredToken",
  InvalidAccessKeyId: "InvalidClientTokenId",
  InvalidToken: "InvalidClientTokenId",
  RequestTimeTooSkewed: "SignatureDoesNotMatch",
  ServiceUnavailable: "ServiceUnavailable",
  SignatureDoesNotMatch: "SignatureDoesNotMatch",
  SlowDown: "Throttling",
};

/** Returns false for an internal error, which the caller reports. */
export function sendStsError(exchange: Exchange, error: unknown): boolean {
  const ofS3 = toS3Error(error);
  const converted = ofS3 && new StsError(codeByS3Code[ofS3.code] ?? "InvalidParameterValue", ofS3.message);
  const failure = error instanceof StsError ? error : converted;
  if (failure === undefined || exchange.response.headersSent) return false;
  exchange.response.locals.failure = { code: failure.code, message: failure.message, error };
  const status = statusByCode[failure.code];
  const fields = { Type: status < 500 ? "Sender" : "Receiver", Code: failure.code, Message: failure.message };
  sendDocument(exchange, status, "ErrorResponse", { Error: fields, RequestId: exchange.response.locals.requestId });
  return true;
}

export function sendStsResult(exchange: Exchange, action: string, result: XmlFields): void {
  const ResponseMetadata = { RequestId: exchange.response.locals.requestId };
  sendDocument(exchange, 200, `${action}Response`, { [`${action}Result`]: result, ResponseMetadata });
}

function sendDocument(exchange: Exchange, status: number, root: string, fields: XmlFields): void {
  const { requestId } = exchange.response.locals;
  send(exchange, {
    status,
    headers: { "Content-Type": "text/xml", "Cache-Control": "no-store", "x-amzn-RequestId": requestId },
    body: xmlDocumentWithoutNamespace(`${root} xmlns="https://sts.amazonaws.com/doc/2011-06-15/"`, fields),
  });
}
