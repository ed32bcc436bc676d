package dev.mesh.protocols.locks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * One lock with its requests ({@link Claim}s). Claims are granted in the order of their arrival: a
 * claim never overtakes a waiting claim, even if enough permits are free. So nobody starves.
 */
final class Lock {
  /** The number of permits, which is fixed while the lock is in use. */
  final int all;

  private final List<Claim> holders = new ArrayList<>(1);
  private final List<Claim> waiting = new ArrayList<>(0);

  Lock(int all) {
    this.all = all;
  }

  List<Claim> holders() {
    return holders;
  }

  List<Claim> waiting() {
    return waiting;
  }

  boolean isUnused() {
    return holders.isEmpty() && waiting.isEmpty();
  }

  /**
   * Returns the claim of a request.
   *
   * @param any whether any claim of the session matches, whatever its request number
   */
  Optional<Claim> find(String session, long request, boolean any) {
    Predicate<Claim> isWanted =
        claim -> claim.session().equals(session) && (any || claim.request() == request);
    return holders.stream()
        .filter(isWanted)
        .findFirst()
        .or(() -> waiting.stream().filter(isWanted).findFirst());
  }

  void replace(Claim old, Claim next) {
    Collections.replaceAll(holders, old, next);
    Collections.replaceAll(waiting, old, next);
  }

  boolean canGrant(int permits) {
    return waiting.isEmpty() && permits <= free();
  }

  private int free() {
    return all - holders.stream().mapToInt(Claim::permits).sum();
  }

  void remove(Predicate<Claim> isRemoved) {
    waiting.removeIf(isRemoved);
    holders.removeIf(isRemoved);
  }

  /** Grants the free permits to the waiting claims, and returns the granted claims. */
  List<Claim> grantNext(LongSupplier tokens) {
    List<Claim> granted = new ArrayList<>(0);
    while (!waiting.isEmpty() && waiting.get(0).permits() <= free()) {
      Claim next = waiting.remove(0);
      Claim holder = next.withToken(tokens.getAsLong());
      holders.add(holder);
      granted.add(holder);
    }
    return granted;
  }

  void writeTo(BinaryWriter out) {
    out.i32(all).list(holders, Claim::writeTo).list(waiting, Claim::writeTo);
  }

  static Lock readFrom(BinaryReader in) {
    Lock lock = new Lock(in.i32());
    lock.holders.addAll(in.list(Claim::readFrom));
    lock.waiting.addAll(in.list(Claim::readFrom));
    return lock;
  }
}
