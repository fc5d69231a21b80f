/** Decides which host names stand for a bucket, as `photos.s3.example.org` does under the domain `s3.example.org`. */

/** Returns `host`, or its domain and port if S3 would take its first labels for a bucket. */
export function pathStyleHost(host: string, domains: readonly string[] = []): string {
  const bucket = bucketFromHost(host, domains);
  return bucket === undefined ? host : host.slice(bucket.length + 1);
}

/** Returns the bucket that `host` names, if any. */
export function bucketFromHost(host: string, domains: readonly string[]): string | undefined {
  if (domains.length === 0) return undefined;
  const name = host.replace(/:\d+$/, "").toLowerCase();
  // One domain may be a subdomain of another, so the longest match wins.
  const [domain] = domains
    .filter((candidate) => `.${name}`.endsWith(`.${candidate}`))
    .sort((one, other) => other.length - one.length);
  return domain === undefined || domain === name ? undefined : name.slice(0, -domain.length - 1);
}
