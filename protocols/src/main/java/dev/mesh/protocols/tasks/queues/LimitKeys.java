package dev.mesh.protocols.tasks.queues;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ledger.LimitUse;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.Lines;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds the {@link LimitKey} that counts a limit, and applies the {@link LimitOverrides} to it.
 *
 * <p>The rate and the cap of a key each have a row. Below {@link Behaviour#SEPARATE_PERMITS}, they
 * have one <i>shared</i> row, which does not know the sorts of its tasks. So that row stays in use
 * until no task holds or needs a permit. A key never has a shared row beside a separate one.
 */
public final class LimitKeys {
  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final Lines lines;
  private final int maxShown;
  private final LimitOverrides overrides;

  /** Reads the limit of a task or a ticket in a queue. */
  private final Function<Place, Limit> limitAt;

  /** The rows that the current entry has used, by name. */
  private final Map<String, LimitKey> used = new LinkedHashMap<>();

  LimitKeys(
      BufferedRows rows,
      CurrentEntry entry,
      Lines lines,
      int maxShown,
      Function<Place, Limit> limitAt) {
    this.rows = rows;
    this.entry = entry;
    this.lines = lines;
    this.maxShown = maxShown;
    this.limitAt = limitAt;
    this.overrides = new LimitOverrides(rows);
  }

  // ---- finding the row

  /** Returns the row that counts a limit, outside an entry. */
  public LimitKey read(Limit limit) {
    return read(limit.key(), limit.isRate());
  }

  private LimitKey read(String key, boolean isRate) {
    if (!entry.ledgerHas(Behaviour.SEPARATE_PERMITS)) {
      return new LimitKey(rows, key);
    }
    LimitKey own = new LimitKey(rows, LimitKey.nameOf(key, isRate));
    if (!own.isEmpty()) {
      return own;
    }
    LimitKey shared = new LimitKey(rows, key);
    return shared.hasTasks() || (isRate && !shared.isEmpty()) ? shared : own;
  }

  /** Returns the row that counts a limit, which the end of the entry writes. */
  LimitKey use(Limit limit) {
    if (!entry.ledgerHas(Behaviour.SEPARATE_PERMITS)) {
      return useRow(limit.key());
    }
    LimitKey own = useRow(LimitKey.nameOf(limit.key(), limit.isRate()));
    if (!own.isEmpty()) {
      return own;
    }
    LimitKey shared =
        Optional.ofNullable(used.get(limit.key())).orElseGet(() -> new LimitKey(rows, limit.key()));
    if (!shared.isEmpty()) {
      used.put(limit.key(), shared);
      if (shared.hasTasks()) {
        return shared;
      }
      shared.moveStartsTo(useRow(LimitKey.nameOf(limit.key(), true)));
    }
    return own;
  }

  LimitKey useRow(String name) {
    return used.computeIfAbsent(name, any -> new LimitKey(rows, name));
  }

  /** Writes the rows that the entry has used. */
  void endEntry() {
    if (!used.isEmpty()) {
      // A task that has moved to another of its limits may have the same place there.
      Set<Place> before = shownByUsed();
      used.values().forEach(row -> row.save(entry, maxShown, overriddenMaxOf(row)));
      lines.exchange(before, shownByUsed());
      used.clear();
    }
  }

  private Set<Place> shownByUsed() {
    Set<Place> shown = new LinkedHashSet<>();
    used.values().forEach(row -> shown.addAll(row.shown()));
    return shown;
  }

  // ---- overrides

  /** Returns the limit that holds for a task which names this one. */
  public Limit inForce(Limit named) {
    return overrides.inForce(named);
  }

  private Optional<LimitKey.Maximum> overriddenMaxOf(LimitKey row) {
    String key = LimitKey.keyOf(row.name());
    if (!key.equals(row.name())) {
      return row.latest()
          .flatMap(it -> overrides.find(key, it.isRate()))
          .map(it -> place -> it.max());
    }
    return overrides
        .find(key, true)
        .or(() -> overrides.find(key, false))
        .map(any -> place -> inForce(limitAt.apply(place)).max());
  }

  /** Overrides the rate or the cap of a key. Returns false if there is no room for that. */
  public boolean override(Limit limit) {
    if (!overrides.hasRoomFor(limit)) {
      return false;
    }
    overrides.put(limit);
    use(limit).fitStartsTo(limit, entry.steady());
    return true;
  }

  /** Lets the tasks with a key follow their own limits again. */
  public void reset(String key) {
    for (boolean isRate : List.of(false, true)) {
      overrides
          .find(key, isRate)
          .ifPresent(limit -> {
            overrides.remove(limit);
            LimitKey row = use(limit);
            row.latest().ifPresent(it -> row.fitStartsTo(it, entry.steady()));
          });
    }
  }

  /** Takes over the overrides that another ledger has enforced, for a restore. */
  public void copy(LimitKeys source) {
    source.enforcedFrom("").forEach(overrides::put);
  }

  private Stream<Limit> enforcedFrom(String key) {
    return overrides.from(key).filter(it -> entry.ledger().homeOf(it) == entry.ledger().number());
  }

  // ---- lists

  /** Lists the limits of the first keys behind {@code after} that this ledger counts. */
  public List<LimitUse> list(String prefix, String after, int maxKeys, long now) {
    Key table = Table.LIMITS.key();
    String from = Collections.max(List.of(prefix, LimitKey.nameBehind(after)));
    Stream<String> counted =
        rows.first(table.endingIn(from), table.end(), 2 * maxKeys).stream()
            .map(it -> LimitKey.keyOf(it.key().endingAfter(table, 0)));
    return Stream.concat(counted, enforcedFrom(from).limit(2L * maxKeys).map(Limit::key))
        .filter(key -> key.startsWith(prefix))
        .sorted()
        .distinct()
        .limit(maxKeys)
        .flatMap(key -> usesOf(key, now).stream())
        .toList();
  }

  /** Returns the cap and the rate of a key, as far as they are in use or overridden. */
  private List<LimitUse> usesOf(String key, long now) {
    return Stream.of(false, true).flatMap(isRate -> useOf(key, isRate, now).stream()).toList();
  }

  private Optional<LimitUse> useOf(String key, boolean isRate, long now) {
    LimitKey row = read(key, isRate);
    Optional<Limit> set = overrides.find(key, isRate);
    Optional<Limit> named = row.latest().or(() -> row.firstWaiting().map(limitAt));
    boolean isRowOfRate =
        row.hasTasks() ? named.map(Limit::isRate).orElse(row.hasStarts()) : row.hasStarts();
    return !row.isEmpty() && isRowOfRate == isRate
        ? Optional.of(
            new LimitUse(
                key,
                isRate,
                named.filter(it -> it.isRate() == isRate),
                set,
                row.used(now),
                row.tasks()))
        : set.map(any -> new LimitUse(key, isRate, Optional.empty(), set, 0, 0));
  }
}
