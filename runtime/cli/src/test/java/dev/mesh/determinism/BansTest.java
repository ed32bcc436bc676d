package dev.mesh.determinism;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.determinism.Bans.Ban;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.tree.ClassNode;

/** Shows {@link Bans} and {@link Reach} some code whose faults are known. */
class BansTest {
  @SuppressWarnings({
    "DefaultCharset",
    "JavaTimeDefaultTimeZone",
    "ObjectToString",
    "StringCaseLocaleUsage"
  })
  static final class Faults {
    static List<Object> locale(int number, String text) {
      return List.of(
          "%d".formatted(number),
          String.format("%s %,.2f", text, 1.0),
          text.toUpperCase(),
          DateTimeFormatter.ofPattern("MMM"));
    }

    static List<Object> zone() {
      return List.of(ZoneId.systemDefault(), LocalDate.now());
    }

    static String charset(String text) {
      return new String(text.getBytes());
    }

    static String system(String text) {
      return "%s%n".formatted(text) + System.lineSeparator();
    }

    static List<Object> hashOrder(List<String> texts) {
      Supplier<Set<String>> sets = HashSet::new;
      return List.of(
          sets,
          new HashMap<>(),
          Set.of(1, 2),
          Map.of(1, 2, 3, 4),
          Set.copyOf(texts),
          texts.stream().collect(Collectors.toSet()),
          texts.stream().collect(Collectors.toMap(it -> it, String::length)),
          texts.stream().collect(Collectors.groupingBy(String::length)));
    }

    static List<Object> identity(Faults object, Ban constant) {
      return List.of(
          System.identityHashCode(object),
          constant.hashCode(),
          Objects.hash(constant, 1),
          "a " + object,
          "a %s".formatted(object));
    }

    static List<Object> harmless(List<String> texts, int number) {
      return List.of(
          "%s%% of %.9s".formatted(number, texts),
          texts.get(0).toUpperCase(Locale.ROOT).getBytes(StandardCharsets.UTF_8),
          texts.get(0).hashCode(),
          new LinkedHashMap<>(Map.of(1, 2)),
          Set.of(1),
          texts.stream()
              .collect(Collectors.groupingBy(String::length, TreeMap::new, Collectors.toList())));
    }
  }

  interface Rule {
    Object apply();
  }

  static final class Hidden implements Rule {
    static final Object CONSTANT = new Object();
    private Set<String> names = Set.of();

    void fill() {
      names = Set.of("a");
    }

    void neverCalled() {}

    @Override
    public Object apply() {
      Supplier<Object> later = Hidden::referred;
      return List.of(CONSTANT, names, later, new Hidden());
    }

    private static Object referred() {
      return "";
    }

    @Override
    public String toString() {
      return "hidden";
    }
  }

  static Object root(Rule rule) {
    return rule.apply();
  }

  @Test
  void findsEachFaultAndNothingElse() throws IOException {
    Map<String, Long> found =
        new Reach(read(Faults.class), any -> true)
            .methods().stream()
                .flatMap(it -> Bans.brokenBy(it).stream())
                .collect(
                    Collectors.groupingBy(
                        it -> it.method().code().name + " " + it.ban(), Collectors.counting()));

    assertEquals(
        Map.of(
            "locale LOCALE",
            4L,
            "zone ZONE",
            2L,
            "charset CHARSET",
            2L,
            "system SYSTEM",
            2L,
            "hashOrder HASH_ORDER",
            8L,
            "identity IDENTITY",
            5L),
        found);
  }

  @Test
  void followsInterfacesReferencesFieldsAndCallbacks() throws IOException {
    Reach reach =
        new Reach(
            read(BansTest.class, Rule.class, Hidden.class), it -> it.code().name.equals("root"));

    assertEquals(
        Set.of("root", "apply", "<clinit>", "<init>", "fill", "referred", "toString"),
        reach.methods().stream().map(it -> it.code().name).collect(Collectors.toSet()));
  }

  private static List<ClassNode> read(Class<?>... types) throws IOException {
    List<ClassNode> nodes = new ArrayList<>();
    for (Class<?> type : types) {
      nodes.add(Reach.nodeOf(new ClassReader(type.getName())));
    }
    return nodes;
  }
}
