package dev.mesh.json.modules;

import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * The copy of a map that finds its keys in any case, such as a row of {@code JdbcTemplate} or the
 * headers of {@code HttpClient}. Only lookups ignore the case, so a handler can still rename a key.
 */
public final class AnyCaseMap<K, V> extends LinkedHashMap<K, V> {
  private static final long serialVersionUID = 1L;

  /** Stands for this class in a {@link Trailer}. */
  public static final String NOTE = "anyCase";

  /** Returns whether a map finds one of its keys in another spelling. */
  public static boolean ignoresCase(Map<?, ?> map) {
    if (map.getClass() == LinkedHashMap.class || map.getClass() == HashMap.class) {
      return false;
    }
    for (Object key : map.keySet()) {
      if (!(key instanceof String name)) {
        return false;
      }
      String lower = name.toLowerCase(Locale.ROOT);
      String other = lower.equals(name) ? name.toUpperCase(Locale.ROOT) : lower;
      if (!other.equals(name) && other.equalsIgnoreCase(name)) {
        return finds(map, other) && map.keySet().stream().noneMatch(other::equals);
      }
    }
    return false;
  }

  private static boolean finds(Map<?, ?> map, String key) {
    try {
      return map.containsKey(key);
    } catch (RuntimeException refusesKey) {
      return false;
    }
  }

  @Override
  public V get(Object key) {
    return super.get(spellingOf(key));
  }

  @Override
  public V getOrDefault(Object key, V otherwise) {
    return super.getOrDefault(spellingOf(key), otherwise);
  }

  @Override
  public boolean containsKey(Object key) {
    return super.containsKey(spellingOf(key));
  }

  private Object spellingOf(Object key) {
    if (key instanceof String name && !super.containsKey(key)) {
      for (K own : keySet()) {
        if (own instanceof String it && it.equalsIgnoreCase(name)) {
          return own;
        }
      }
    }
    return key;
  }

  /** Creates a declared {@code Map} as this class, if its slot has the note. */
  static final class Creator extends ValueInstantiator.Base {
    private static final long serialVersionUID = 1L;

    Creator() {
      super(LinkedHashMap.class);
    }

    @Override
    public boolean canCreateUsingDefault() {
      return true;
    }

    @Override
    public Object createUsingDefault(DeserializationContext context) {
      return UntypedReader.noteOf(context.getParser(), context).equals(NOTE)
          ? new AnyCaseMap<>()
          : new LinkedHashMap<>();
    }
  }
}
