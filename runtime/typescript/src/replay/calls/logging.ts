import { inspect } from "node:util";
import { InvalidValue } from "../../values/errors.js";

/** Wraps a logger so that its methods do nothing while `isSilent`. The method `child` always works, and its logger is wrapped, too. */
export function silenced<L extends object>(logger: L, isSilent: () => boolean): L {
  if (Object(logger) !== logger) throw new InvalidValue(`${inspect(logger).slice(0, 120)} is no logger; pass an object like console, or a function`);
  const call = (method: unknown, args: unknown[]): unknown => Reflect.apply(method as () => unknown, logger, args);
  const callUnlessSilent = (method: unknown, args: unknown[]): unknown => (isSilent() ? wrapper : call(method, args));
  // A proxy of a frozen logger could not replace its methods, so the target is another object.
  const wrapper = new Proxy((typeof logger === "function" ? () => undefined : Object.create(logger)) as L, {
    apply: (_target, _this, args) => callUnlessSilent(logger, args),
    set: (_, key, value) => Reflect.set(logger, key, value),
    get: (_, key) => {
      const member: unknown = Reflect.get(logger, key);
      if (typeof member !== "function" || key in Function.prototype) return member;
      return (...args: unknown[]) => (key === "child" ? silenced(call(member, args) as object, isSilent) : callUnlessSilent(member, args));
    },
  });
  return wrapper;
}
