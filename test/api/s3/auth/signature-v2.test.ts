import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { requestTarget } from "../../../../node/api/request-target.ts";
import { parseSignatureV2, verifySignatureV2 } from "../../../../node/api/s3/auth/signature-v2.ts";
import type { SignedRequest } from "../../../../node/api/s3/auth/signature-v4.ts";
import { refusedWith } from "../support/responses.ts";

// The header examples are those of the Amazon S3 Developer Guide ("Signing and authenticating REST requests").
const secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
const nowMs = Date.UTC(2007, 2, 27, 19, 36);

function requestOf(method: string, url: string, headers: Record<string, string>, bucketOfHost?: string): SignedRequest {
  const target = requestTarget(url);
  const query = new Map(new URLSearchParams(target.query));
  return { request: { method, headers, rawHeaders: Object.entries(headers).flat() }, target, query, bucketOfHost };
}

function verify(request: SignedRequest, at = nowMs): void {
  const parsed = parseSignatureV2(request, at);
  assert.ok(parsed);
  verifySignatureV2(parsed, request, secret);
}

const authorization = (signature: string) => `AWS AKIAIOSFODNN7EXAMPLE:${signature}`;

test("S3 signature 2: a GET that was signed as HEAD is refused, and the error says so", () => {
  const date = "Tue, 27 Mar 2007 19:36:42 +0000";
  const signature = createHmac("sha1", secret).update(`HEAD\n\n\n${date}\n/photos/a`).digest("base64");
  const request = requestOf("GET", "/photos/a", { date, authorization: authorization(signature) });
  assert.throws(() => verify(request), { code: "SignatureDoesNotMatch", message: /signed as HEAD/ });
});

test("S3 signature 2: the published examples are accepted", () => {
  const date = "Tue, 27 Mar 2007 19:36:42 +0000";
  const get = { date, authorization: authorization("bWq2s1WEIj+Ydj0vQ697zp+IXMU=") };
  verify(requestOf("GET", "/photos/puppy.jpg", get, "johnsmith"));
  const put = {
    date: "Tue, 27 Mar 2007 21:15:45 +0000",
    "content-type": "image/jpeg",
    "content-length": "94328",
    authorization: authorization("MyyxeRY7whkBe+bq8fHCL/2kKUg="),
  };
  verify(requestOf("PUT", "/photos/puppy.jpg", put, "johnsmith"), Date.UTC(2007, 2, 27, 21, 15));
  const list = {
    date: "Tue, 27 Mar 2007 19:42:41 +0000",
    authorization: authorization("htDYFYduRNen8P9ZfE/s9SuKy0U="),
  };
  verify(requestOf("GET", "/?prefix=photos&max-keys=50&marker=puppy", list, "johnsmith"));
  const acl = { date: "Tue, 27 Mar 2007 19:44:46 +0000", authorization: authorization("c2WLPFtWHVgbEmeEG93a4cG37dM=") };
  verify(requestOf("GET", "/?acl", acl, "johnsmith"));
});

/** Builds a presigned link that carries the signature of `text`. */
function link(path: string, text: string, query = ""): string {
  const signature = createHmac("sha1", secret).update(text).digest("base64");
  return `${path}?${query}AWSAccessKeyId=id&Signature=${encodeURIComponent(signature)}&Expires=1175139620`;
}

test("S3 signature 2: a link is valid until it expires, and only for its object, method and parameters", () => {
  const url = link(
    "/b/a%20b",
    "GET\n\n\n1175139620\n/b/a%20b?response-content-type=a/b c",
    "response-content-type=a%2Fb%20c&",
  );
  verify(requestOf("GET", url, {}));
  assert.throws(() => verify(requestOf("GET", url, {}), 1175139621_000), refusedWith("AccessDenied"));
  for (const [method, other] of [
    ["PUT", url],
    ["GET", url.replace("/b/a", "/b/b")],
    ["GET", url.replace("%20c&", "%20d&")],
    ["GET", `${url}&x-amz-meta-a=b`],
  ] as const)
    assert.throws(() => verify(requestOf(method, other, {})), refusedWith("SignatureDoesNotMatch"), other);
});

test("S3 signature 2: headers in a link's query are signed as headers, and may also be sent as headers", () => {
  const text = "PUT\n\nimage/png\n1175139620\nx-amz-meta-a:b c\nx-amz-storage-class:REPLICAS_3\n/b/a";
  const url = link("/b/a", text, "content-type=image%2Fpng&x-amz-meta-a=b%20c&x-amz-storage-class=REPLICAS_3&");
  const headers = { "content-type": "image/png" };
  verify(requestOf("PUT", url, headers));
  verify(requestOf("PUT", url, { ...headers, "x-amz-meta-a": "b c" }));
  for (const added of [{ "x-amz-meta-a": "other" }, { "x-amz-copy-source": "/b/secret" }])
    assert.throws(() => verify(requestOf("PUT", url, { ...headers, ...added })), refusedWith("SignatureDoesNotMatch"));
  // The value in the query takes effect, so a header with the signed value must not validate a different one.
  const changed = url.replace("x-amz-meta-a=b%20c", "x-amz-meta-a=other");
  assert.throws(
    () => verify(requestOf("PUT", changed, { ...headers, "x-amz-meta-a": "b c" })),
    refusedWith("SignatureDoesNotMatch"),
  );
});

test("S3 signature 2: a bucket path may be signed with a trailing slash", () => {
  for (const signed of ["/b", "/b/"]) verify(requestOf("GET", link("/b", `GET\n\n\n1175139620\n${signed}`), {}));
  const key = requestOf("GET", link("/b/a", "GET\n\n\n1175139620\n/b/a/"), {});
  assert.throws(() => verify(key), refusedWith("SignatureDoesNotMatch"));
});

test("S3 signature 2: a subresource or header that the signature cannot cover is refused", () => {
  const url = link("/b", "PUT\n\n\n1175139620\n/b");
  verify(requestOf("PUT", url, {}));
  for (const [other, headers] of [
    [`${url}&publicAccessBlock`, {}],
    [url, { "deposito-replicas": "9" }],
  ] as const)
    assert.throws(() => verify(requestOf("PUT", other, headers)), refusedWith("AccessDenied"));
  const location = `${link("/b", "GET\n\n\n1175139620\n/b?location")}&location`;
  verify(requestOf("GET", location, {}));
  assert.throws(
    () => verify(requestOf("GET", location.replace("?", "?list-type=2&"), {})),
    refusedWith("AccessDenied"),
  );
});

test("S3 signature 2: an invalid or skewed date is refused", () => {
  for (const [date, code] of [
    ["", "AccessDenied"],
    ["Bad Date", "AccessDenied"],
    ["Tue, 07 Jul 1950 21:53:04 GMT", "AccessDenied"],
    ["Tue, 07 Jul 2037 21:53:04 GMT", "RequestTimeTooSkewed"],
    ["20070327T215304Z", "RequestTimeTooSkewed"],
  ] as const) {
    const headers = { date: "Tue, 27 Mar 2007 19:36:42 GMT", "x-amz-date": date, authorization: authorization("c2ln") };
    assert.throws(() => verify(requestOf("GET", "/b/a", headers)), refusedWith(code), date);
  }
  const malformed = requestOf("GET", "/b/a", { authorization: "AWS HAHAHA" });
  assert.throws(() => verify(malformed), refusedWith("InvalidArgument"));
});

test("S3 signature 2: a link that is sent with unsigned headers names them, unless its secret is wrong too", () => {
  const sse = "x-amz-server-side-encryption-customer";
  const headers = { [`${sse}-algorithm`]: "AES256", [`${sse}-key`]: "a2V5", [`${sse}-key-md5`]: "bWQ1" };
  const withAlgorithm = link("/b/a", `GET\n\n\n1175139620\n${sse}-algorithm:AES256\n/b/a`);
  for (const [url, message] of [
    [withAlgorithm, /does not cover \S+-key, \S+-key-md5:/],
    [`${withAlgorithm}&${sse}-algorithm=AES256`, /does not cover \S+-key, \S+-key-md5:/],
    [link("/b/a", "GET\n\n\n1175139620\n/b/a"), /does not cover \S+-algorithm, /],
    [link("/b/a", "another text"), /check the secret key/],
  ] as const)
    assert.throws(() => verify(requestOf("GET", url, headers)), message);
});
