package dev.mesh.protocols.discovery;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides whether a peer outside of its cluster should give up. A peer gives up if the cluster of
 * its mesh refuses it ({@link #findFinal}), or if every peer that it knows of refuses it ({@link
 * #findUnanimous}). In all other cases, waiting can help.
 *
 * <p>A refusal counts after one contact time-out, so that other peers have time to answer. Not
 * thread-safe. Remembers at most {@value Contacts#MAX} refusals.
 */
public final class Refusals {
  /** Added to a refusal's lifetime, because Pekko repeats a handshake only once a second. */
  private static final long REPEAT_MILLIS = 2_000;

  private record Heard(Refusal refusal, long firstMillis, long lastMillis) {}

  private final long timeoutMillis;
  private final Map<String, Heard> heard = new TreeMap<>();

  public Refusals(long contactTimeoutMillis) {
    this.timeoutMillis = contactTimeoutMillis;
  }

  public void add(Refusal refusal, long nowMillis) {
    Heard before = heard.get(refusal.address());
    if (before != null || heard.size() < Contacts.MAX) {
      long firstMillis = before == null ? nowMillis : before.firstMillis();
      heard.put(refusal.address(), new Heard(refusal, firstMillis, nowMillis));
    }
  }

  /** Forgets the refusal of an address at which a peer now accepts this one. */
  public void remove(String address) {
    heard.remove(address);
  }

  /** Forgets the refusals that are no longer repeated. */
  public void forgetSilent(long nowMillis) {
    heard.values().removeIf(it -> nowMillis - it.lastMillis() > 2 * timeoutMillis + REPEAT_MILLIS);
  }

  boolean contains(String address) {
    return heard.containsKey(address);
  }

  /** Returns a final refusal that counts. */
  public Optional<Refusal> findFinal(long nowMillis) {
    return heard.values().stream()
        .filter(it -> it.refusal().isFinal() && counts(it, nowMillis))
        .map(Heard::refusal)
        .findFirst();
  }

  /** Returns the refusal of the first address, if the refusals of all addresses count. */
  public Optional<Refusal> findUnanimous(Collection<String> addresses, long nowMillis) {
    return addresses.stream().allMatch(it -> contains(it) && counts(heard.get(it), nowMillis))
        ? addresses.stream().findFirst().map(first -> heard.get(first).refusal())
        : Optional.empty();
  }

  private boolean counts(Heard refusal, long nowMillis) {
    return nowMillis - refusal.firstMillis() >= timeoutMillis;
  }

  /** Returns the first three reasons, each after a semicolon, for the end of a status. */
  public String describe() {
    return heard.values().stream()
        .limit(3)
        .map(it -> "; " + it.refusal().why())
        .collect(Collectors.joining());
  }
}
