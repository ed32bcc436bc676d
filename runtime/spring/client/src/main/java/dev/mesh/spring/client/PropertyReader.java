package dev.mesh.spring.client;

import dev.mesh.protocols.Spelling;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Reads properties in all of Spring's spellings, and finds those below {@code mesh} and {@code
 * pekko} that nobody has read. An empty value counts as absent.
 */
final class PropertyReader {
  private static final System.Logger LOG = System.getLogger(PropertyReader.class.getName());
  private static final Pattern OURS = Pattern.compile("(mesh|pekko)\\..*|(MESH|PEKKO)_.*");

  /** The variables that Kubernetes sets for a service whose name begins with "mesh". */
  private static final Pattern OF_KUBERNETES =
      Pattern.compile(".*_SERVICE_(HOST|PORT).*|.*_PORT_\\d+_.*|MESH_PORT");

  private final ConfigurableEnvironment environment;
  private final Binder binder;
  private final Set<String> known = new TreeSet<>();

  PropertyReader(ConfigurableEnvironment environment) {
    this.environment = environment;
    this.binder = Binder.get(environment);
  }

  /** Returns what {@code convert} makes of a value. A failure gets the name of the property. */
  <V, T> Optional<T> one(String key, Class<V> type, Function<V, T> convert) {
    return read(
        key,
        () ->
            bind(key, Bindable.of(type))
                .map(PropertyReader::stripped)
                .filter(it -> !it.equals(""))
                .map(type::cast)
                .map(convert));
  }

  /** Reads a list, or a text with commas, like {@link #one}. */
  <T> Optional<T> list(String key, Function<List<String>, T> convert) {
    return read(
        key,
        () -> bind(key, Bindable.listOf(String.class)).filter(it -> !it.isEmpty()).map(convert));
  }

  /** Accepts properties without reading them. */
  void skip(String... keys) {
    known.addAll(List.of(keys));
  }

  private <V> Optional<V> bind(String key, Bindable<V> type) {
    return Optional.ofNullable(binder.bind(key, type).orElse(null));
  }

  /** A secret from a file often ends with a line break. */
  private static Object stripped(Object value) {
    return value instanceof String text ? text.strip() : value;
  }

  private <T> T read(String key, Supplier<T> value) {
    known.add(key);
    try {
      return value.get();
    } catch (RuntimeException e) {
      Throwable why = e instanceof BindException ? NestedExceptionUtils.getMostSpecificCause(e) : e;
      throw new IllegalStateException(
          "the property %s is invalid: %s".formatted(key, why.getMessage()), e);
    }
  }

  /**
   * Refuses the unread properties. Variables and system properties get only a warning, because they
   * may be meant for the command line, or for the peer of a test.
   */
  void refuseUnread() {
    Set<String> refused = new TreeSet<>();
    Set<String> ignored = new TreeSet<>();
    for (var source : environment.getPropertySources()) {
      if (source instanceof EnumerablePropertySource<?> all) {
        boolean isShared =
            source instanceof SystemEnvironmentPropertySource
                || source
                    .getName()
                    .equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
        Stream.of(all.getPropertyNames())
            .filter(this::isUnread)
            .forEach((isShared ? ignored : refused)::add);
      }
    }
    if (!ignored.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "The client starter starts no peer, and ignores {0}",
          String.join(", ", ignored));
    }
    if (!refused.isEmpty()) {
      throw new IllegalStateException(
          "the client starter has no property %s; set those of a peer at the mesh's peers. For this starter, %s"
              .formatted(
                  String.join(", ", refused), Spelling.remedy(refused.iterator().next(), known)));
    }
  }

  private boolean isUnread(String name) {
    return OURS.matcher(name).matches()
        && !OF_KUBERNETES.matcher(name).matches()
        && known.stream().noneMatch(it -> plain(it, name).equals(plain(name, name)));
  }

  /** Drops an index, and what the spellings differ in. A variable has no dots. */
  private static String plain(String key, String written) {
    String noise = written.contains(".") ? "\\[\\d+]$|[-_]" : "_\\d+_?$|[-_.]";
    return key.replaceAll(noise, "").toLowerCase(Locale.ROOT);
  }
}
