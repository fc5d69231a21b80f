/** The errors of MinIO's admin API. Programs branch on some of their codes. */

const statusByCode = {
  XMinioAdminGroupNotEmpty: 400,
  XMinioAdminInvalidArgument: 400,
  XMinioAdminNoSuchGroup: 404,
  XMinioAdminNoSuchPolicy: 404,
  XMinioAdminNoSuchUser: 404,
  XMinioAdminPolicyChangeAlreadyApplied: 400,
  XMinioAdminVersionMismatch: 426,
  XMinioIAMPolicyInUse: 400,
  XMinioInvalidIAMCredentials: 404,
  XMinioMalformedIAMPolicy: 400,
} as const;

export class AdminError extends Error {
  override readonly name = "AdminError";
  readonly code: keyof typeof statusByCode;

  constructor(code: keyof typeof statusByCode, message: string) {
    super(message);
    this.code = code;
  }

  get status(): number {
    return statusByCode[this.code];
  }
}

export function invalidArgument(message: string): AdminError {
  return new AdminError("XMinioAdminInvalidArgument", message);
}
