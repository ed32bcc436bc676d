/** Only an asynchronous schema leads to a promise. */
export type Soon<T> = T | Promise<T>;

export function soon<T, U>(value: Soon<T>, next: (it: T) => Soon<U>): Soon<U> {
  return value instanceof Promise ? value.then(next) : next(value);
}
