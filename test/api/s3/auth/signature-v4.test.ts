import assert from "node:assert/strict";
import { test } from "node:test";
import { requestTarget } from "../../../../node/api/request-target.ts";
import { canonicalRequest, sha256Hex } from "../../../../node/api/s3/auth/canonical-request.ts";
import {
  parseSignatureV4,
  type SignedRequest,
  signChunk,
  signPolicy,
  verifySignatureV4,
} from "../../../../node/api/s3/auth/signature-v4.ts";
import { parseAddress } from "../../../../node/api/s3/request/address.ts";
import { routeRequest } from "../../../../node/api/s3/router.ts";
import { refusedWith } from "../support/responses.ts";
import { signRequest } from "../support/sign-request.ts";

// The requests and their signatures are the examples in the Amazon S3 API Reference ("Authenticating Requests").
const secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
const nowMs = Date.UTC(2013, 4, 24, 0, 1);
const emptySha256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

function requestOf(method: string, url: string, headers: Record<string, string>): SignedRequest {
  const target = requestTarget(url);
  const lower = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
  const query = new URLSearchParams(target.query);
  return {
    request: { method, headers: lower, rawHeaders: Object.entries(headers).flat() },
    target,
    query: new Map(query),
  };
}

function authorization(signedHeaders: string, signature: string): string {
  const credential = "AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request";
  return `AWS4-HMAC-SHA256 Credential=${credential},SignedHeaders=${signedHeaders},Signature=${signature}`;
}

const getWithRange = {
  Host: "examplebucket.s3.amazonaws.com",
  Range: "bytes=0-9",
  "x-amz-content-sha256": emptySha256,
  "x-amz-date": "20130524T000000Z",
  Authorization: authorization(
    "host;range;x-amz-content-sha256;x-amz-date",
    "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
  ),
};

function verify(request: SignedRequest, at = nowMs) {
  const parsed = parseSignatureV4(request, at);
  assert.ok(parsed);
  return verifySignatureV4(parsed, request, secret);
}

test("S3 signature: a signed GET is accepted", () => {
  verify(requestOf("GET", "/test.txt", getWithRange));
});

test("S3 signature: a key with reserved characters verifies whether it is sent escaped or unescaped", () => {
  const headers = {
    Host: "examplebucket.s3.amazonaws.com",
    Date: "Fri, 24 May 2013 00:00:00 GMT",
    "x-amz-date": "20130524T000000Z",
    "x-amz-storage-class": "REDUCED_REDUNDANCY",
    "x-amz-content-sha256": "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072",
    Authorization: authorization(
      "date;host;x-amz-content-sha256;x-amz-date;x-amz-storage-class",
      "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
    ),
  };
  for (const path of ["/test%24file.text", "/test$file.text"]) verify(requestOf("PUT", path, headers));
});

test("S3 signature: query parameters are signed in sorted order, with or without a value", () => {
  const signed = (signature: string) => ({
    Host: "examplebucket.s3.amazonaws.com",
    "x-amz-date": "20130524T000000Z",
    "x-amz-content-sha256": emptySha256,
    Authorization: authorization("host;x-amz-content-sha256;x-amz-date", signature),
  });
  const lifecycle = signed("fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  verify(requestOf("GET", "/?lifecycle", lifecycle));
  const list = signed("34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
  verify(requestOf("GET", "/?prefix=J&max-keys=2", list));
});

test("S3 signature: each chunk signature is chained to the previous signature", () => {
  const headers = {
    Host: "s3.amazonaws.com",
    "x-amz-date": "20130524T000000Z",
    "x-amz-storage-class": "REDUCED_REDUNDANCY",
    "x-amz-content-sha256": "STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
    "Content-Encoding": "aws-chunked",
    "x-amz-decoded-content-length": "66560",
    "Content-Length": "66824",
    Authorization: authorization(
      "content-encoding;content-length;host;x-amz-content-sha256;x-amz-date;x-amz-decoded-content-length;x-amz-storage-class",
      "4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9",
    ),
  };
  const key = verify(requestOf("PUT", "/examplebucket/chunkObject.txt", headers));
  const first = signChunk(key, key.seed, "bf718b6f653bebc184e1479f1935b8da974d701b893afcf49e701f3e2f9f9c5a");
  assert.equal(first, "ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648");
});

test("S3 signature: a non-ASCII header verifies as the bytes sent, or as Latin-1 re-encoded to UTF-8", () => {
  const signed = signRequest({
    method: "PUT",
    url: "/a",
    headers: { "x-amz-meta-a": Buffer.from("é").toString("latin1") },
    port: 1,
    clientId: "client",
    secret,
    nowMs,
  });
  const { authorization, ...headers } = signed;
  verify(requestOf("PUT", "/a", { ...headers, Authorization: authorization ?? "" }));
  // Python sends the byte E9 but signs it as C3 A9.
  verify(requestOf("PUT", "/a", { ...headers, "x-amz-meta-a": "é", Authorization: authorization ?? "" }));
});

const link =
  "/test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=AKIAIOSFODNN7EXAMPLE%2F20130524%2Fus-east-1%2Fs3%2Faws4_request" +
  "&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host" +
  "&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404";

test("S3 signature: a presigned link is valid until it expires, and only for its object and method", () => {
  const host = { Host: "examplebucket.s3.amazonaws.com" };
  verify(requestOf("GET", link, host), nowMs + 86_000_000);
  assert.throws(() => verify(requestOf("GET", link, host), nowMs + 86_400_000), refusedWith("AccessDenied"));
  const other = requestOf("GET", link.replace("test.txt", "text.txt"), host);
  assert.throws(() => verify(other), refusedWith("SignatureDoesNotMatch"));
  assert.throws(() => verify(requestOf("PUT", link, host)), refusedWith("SignatureDoesNotMatch"));
});

test("S3 signature: a presigned link may sign the payload hash as a header", () => {
  const [path = "", query = ""] =
    link.replace("=host&", "=host%3Bx-amz-content-sha256&").split("&X-Amz-Signature=")[0]?.split("?") ?? [];
  const headers = { Host: "h", "x-amz-content-sha256": emptySha256 };
  const parts = {
    method: "PUT",
    target: requestTarget(`${path}?${query}`),
    rawHeaders: Object.entries(headers).flat(),
  };
  const signedHeaders = ["host", "x-amz-content-sha256"];
  const canonical = sha256Hex(canonicalRequest({ ...parts, signedHeaders, payload: emptySha256 }));
  const scope = { date: "20130524", region: "us-east-1" };
  const text = `AWS4-HMAC-SHA256\n20130524T000000Z\n20130524/us-east-1/s3/aws4_request\n${canonical}`;
  const signed = requestOf("PUT", `${path}?${query}&X-Amz-Signature=${signPolicy(secret, scope, text)}`, headers);
  verify(signed);
  assert.equal(parseSignatureV4(signed, nowMs)?.payload, emptySha256);
});

test("S3 signature: the time may be in the Date header, and the payload hash need not be a signed header", () => {
  const headers = { Host: "h", Date: "20130524T000000Z", "x-amz-content-sha256": emptySha256 };
  const rawHeaders = Object.entries(headers).flat();
  const parts = { method: "GET", target: requestTarget("/test.txt"), rawHeaders, payload: emptySha256 };
  const canonical = sha256Hex(canonicalRequest({ ...parts, signedHeaders: ["date", "host"] }));
  const text = `AWS4-HMAC-SHA256\n20130524T000000Z\n20130524/us-east-1/s3/aws4_request\n${canonical}`;
  const signature = signPolicy(secret, { date: "20130524", region: "us-east-1" }, text);
  const Authorization = authorization("date;host", signature);
  verify(requestOf("GET", "/test.txt", { ...headers, Authorization }));
  const { Host, Date } = headers;
  verify(requestOf("GET", "/test.txt", { Host, Date, Authorization })); // as older versions of curl send it
  const other = { ...headers, Authorization, "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
  assert.throws(() => verify(requestOf("GET", "/test.txt", other)), refusedWith("SignatureDoesNotMatch"));
});

test("S3 signature: a changed or added header, an old date and a second signature are refused", () => {
  const changed = { ...getWithRange, Range: "bytes=0-99" };
  assert.throws(() => verify(requestOf("GET", "/test.txt", changed)), refusedWith("SignatureDoesNotMatch"));
  const added = { ...getWithRange, "x-amz-acl": "public-read" };
  assert.throws(() => verify(requestOf("GET", "/test.txt", added)), refusedWith("AccessDenied"));
  const late = nowMs + 16 * 60_000;
  assert.throws(() => verify(requestOf("GET", "/test.txt", getWithRange), late), refusedWith("RequestTimeTooSkewed"));
  assert.throws(() => verify(requestOf("GET", link, getWithRange)), refusedWith("InvalidArgument"));
});

test("S3 signature: the header that CloudFront adds to each request need not be signed", () => {
  verify(requestOf("GET", "/test.txt", { ...getWithRange, "X-Amz-Cf-Id": "HqTyK0v1" }));
});

test("S3 signature: query parameters that start with x- are only for logging and do not affect routing", () => {
  const logged = requestOf("GET", "/photos/cat.jpg?x-user=johndoe&X-Trace=1", { Host: "h" });
  assert.equal(routeRequest({ ...logged, bucket: "photos", key: "cat.jpg" }).route, "s3 GET /{bucket}/{key}");
});

/** Builds a request that an SDK signed with the headers `signed`, and that a proxy forwards with `sent` instead. */
function changed(signed: Readonly<Record<string, string>>, sent: Readonly<Record<string, string>>): SignedRequest {
  const headers = { host: "h", "x-amz-content-sha256": emptySha256, "x-amz-date": "20130524T000000Z" };
  const all = { ...headers, ...signed };
  const signedHeaders = Object.keys(all).sort();
  const parts = {
    method: "GET",
    target: requestTarget("/b/a"),
    rawHeaders: Object.entries(all).flat(),
    payload: emptySha256,
  };
  const canonical = sha256Hex(canonicalRequest({ ...parts, signedHeaders }));
  const text = `AWS4-HMAC-SHA256\n20130524T000000Z\n20130524/us-east-1/s3/aws4_request\n${canonical}`;
  const signature = signPolicy(secret, { date: "20130524", region: "us-east-1" }, text);
  const request = requestOf("GET", "/b/a", {
    ...headers,
    ...sent,
    Authorization: authorization(signedHeaders.join(";"), signature),
  });
  const domains = ["s3.example.org"];
  return { ...request, ...parseAddress(request.target, request.request.headers, domains) };
}

test("S3 signature: a request verifies even if a proxy changed or removed the signed Accept-Encoding", () => {
  for (const signed of ["identity", "gzip"])
    for (const sent of [{}, { "accept-encoding": "" }, { "accept-encoding": "gzip, br" }] as const)
      verify(changed({ "accept-encoding": signed }, sent));
});

test("S3 signature: if a proxy changed Host, a configured domain or the forwarded host is tried instead", () => {
  for (const [host, sent] of [
    ["s3.example.org", { host: "10.0.0.7:4201" }],
    ["s3.example.org:4201", { host: "10.0.0.7:4201" }],
    ["s3.example.org:8443", { host: "10.0.0.7:4201", "x-forwarded-port": "8443" }],
    [
      "files.example.net:26900",
      { host: "s3.example.org", "x-forwarded-host": "files.example.net:26900, s3.example.org" },
    ],
    ["s3.example.org", { host: "10.0.0.7:4201", "accept-encoding": "br" }],
  ] as const)
    verify(changed({ host, "accept-encoding": "identity" }, sent));
});

test("S3 signature: a signed Host that names a bucket cannot be swapped for another, and the error mentions Host", () => {
  const signed = { host: "photos.s3.example.org" };
  const forwarded = changed(signed, { host: "10.0.0.7:4201", "x-forwarded-host": "photos.s3.example.org" });
  assert.equal(forwarded.bucketOfHost, "photos");
  verify(forwarded);
  for (const other of [
    { host: "10.0.0.7:4201" },
    { host: "videos.s3.example.org", "x-forwarded-host": "photos.s3.example.org" },
    { host: "10.0.0.7:4201", "x-forwarded-host": "videos.s3.example.org" },
  ])
    assert.throws(() => verify(changed(signed, other)), { code: "SignatureDoesNotMatch", message: /proxy.*Host/ });
});

test("Signature version 4: the values of a repeated parameter are signed in their order, as mc does", () => {
  const target = { path: "/", query: "ping=10&events=put&events=get" };
  const canonical = canonicalRequest({
    method: "GET",
    target,
    rawHeaders: [],
    signedHeaders: [],
    payload: emptySha256,
  });
  assert.equal(canonical.split("\n")[2], "events=put&events=get&ping=10");
});
