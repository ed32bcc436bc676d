import { inspect } from "node:util";

/** A value cannot be written without a change, or does not fit its schema. */
export class InvalidValue extends TypeError {
  override name = "InvalidValue";
}

export function messageOf(error: unknown): string {
  try {
    const message = (error as { message?: unknown } | null | undefined)?.message;
    return typeof message === "string" ? message : typeof error === "string" ? error : inspect(error);
  } catch {
    return "an error without a readable message";
  }
}
