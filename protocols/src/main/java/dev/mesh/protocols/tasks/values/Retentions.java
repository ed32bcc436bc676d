package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.KindRetention.Source;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The kinds that have a retention of their own. All are in the heap. */
public final class Retentions {
  private final BufferedRows rows;
  private final Map<String, KindRetention> ofCode = new LinkedHashMap<>();
  private final Map<String, KindRetention> ofOperators = new LinkedHashMap<>();

  public Retentions(BufferedRows rows) {
    this.rows = rows;
    rows.forEach(
        Table.RETENTIONS.key(),
        (key, value) -> {
          KindRetention it = KindRetention.readFrom(new BinaryReader(value));
          rivalsOf(it).put(it.kind(), it);
        });
  }

  private Map<String, KindRetention> rivalsOf(KindRetention it) {
    return it.source() == Source.OPERATOR ? ofOperators : ofCode;
  }

  /** Returns the retention that counts for a kind. */
  public Optional<KindRetention> of(String kind) {
    return Optional.ofNullable(ofOperators.getOrDefault(kind, ofCode.get(kind)));
  }

  /** Returns the retention that code or an operator has named for a kind; 0 if there is none. */
  public long namedMillisOf(String kind) {
    return of(kind).filter(it -> it.source() != Source.TYPED).map(KindRetention::millis).orElse(0L);
  }

  /** Returns how long a kind's tasks are kept in a mesh with this retention. */
  public long millisOf(String kind, long meshMillis) {
    return of(kind)
        .map(it -> it.source() == Source.TYPED ? Math.max(it.millis(), meshMillis) : it.millis())
        .orElse(meshMillis);
  }

  /** Returns how long a kind's failed tasks are kept in a mesh with this retention of failures. */
  public long failedMillisOf(String kind, long meshMillis) {
    return Math.max(namedMillisOf(kind), meshMillis);
  }

  /** Returns whether this is a default that would replace a retention which code has named. */
  public boolean yieldsToCode(KindRetention it) {
    KindRetention present = ofCode.get(it.kind());
    return it.source() == Source.TYPED && present != null && present.source() == Source.CODE;
  }

  public List<KindRetention> all() {
    Map<String, KindRetention> all = new TreeMap<>(ofCode);
    all.putAll(ofOperators);
    return List.copyOf(all.values());
  }

  /** Sets or removes a retention. Returns false if there is no room for one more kind. */
  public boolean set(KindRetention it) {
    Key key = Table.RETENTIONS.key().plus(it.kind()).plus(it.source() == Source.OPERATOR ? 1 : 0);
    if (it.millis() == 0) {
      rivalsOf(it).remove(it.kind());
      rows.delete(key);
    } else if (of(it.kind()).isEmpty() && all().size() >= KindRetention.MAX_KINDS) {
      return false;
    } else {
      BinaryWriter out = new BinaryWriter(64);
      it.writeTo(out);
      rivalsOf(it).put(it.kind(), it);
      rows.put(key, out.done());
    }
    return true;
  }

  /** Takes the retentions of another ledger over, for a restore. */
  public void copy(Retentions source) {
    source.ofCode.values().stream().filter(it -> !yieldsToCode(it)).forEach(this::set);
    source.ofOperators.values().forEach(this::set);
  }
}
