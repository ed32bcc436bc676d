package dev.mesh.json.roundtrip;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.MeshJson;
import dev.mesh.json.modules.AnyCaseMap;
import dev.mesh.json.modules.FineTimestamps;
import dev.mesh.json.modules.HashOrder;
import dev.mesh.json.modules.Jackson3Trees;
import dev.mesh.json.modules.Members;
import dev.mesh.json.modules.OpenAiModels;
import dev.mesh.json.modules.UntypedReader;
import dev.mesh.json.roundtrip.Loss.Weight;
import dev.mesh.protocols.Bytes;
import java.lang.reflect.Field;
import java.sql.Timestamp;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Compares a value with what was read from its JSON, field by field and with the classes. Lists,
 * sets and maps may change their implementation.
 */
final class Comparison {
  private static final int MAX_DEPTH = 200;

  /** The values that Jackson reads for null. */
  private static final Set<Object> EMPTY =
      Set.of(Optional.empty(), OptionalInt.empty(), OptionalLong.empty(), OptionalDouble.empty());

  private static final String FIELD_REMEDY =
      "use a record, give the field a getter and a way to set it, or mark it as transient";

  /** A place in the value. Its texts are made only for a loss. */
  private record At(At parent, Object name, boolean isField, int depth) {
    static final At ROOT = new At(null, "", true, 0);

    At field(String field) {
      return new At(this, field, true, depth + 1);
    }

    At key(Object key) {
      return new At(this, String.valueOf(key), false, depth + 1);
    }

    At element() {
      return new At(this, null, false, depth + 1);
    }

    String path() {
      if (parent == null) {
        return "";
      }
      return isField ? Loss.field(parent.path(), (String) name) : Loss.entry(parent.path(), name);
    }

    String slot() {
      return name == null ? parent.slot() + "[]" : (String) name;
    }
  }

  private final boolean checksOrder;
  private final IdentityHashMap<Object, Object> compared = new IdentityHashMap<>();
  private final Map<String, String> classes = new TreeMap<>();
  private final Map<String, String> details = new TreeMap<>();
  private boolean gainsLookup;
  private Optional<Loss> loss = Optional.empty();

  private Comparison(boolean checksOrder) {
    this.checksOrder = checksOrder;
  }

  static Comparison of(Object sent, Object arrived) {
    Comparison comparison = new Comparison(true);
    comparison.compare(sent, arrived, At.ROOT);
    return comparison;
  }

  /** Returns whether two values are the same, whatever the order of their sets and maps. */
  static boolean isSame(Object one, Object other) {
    return findDifference(one, other).isEmpty();
  }

  /** Returns the path at which two values are not the same. */
  static Optional<String> findDifference(Object one, Object other) {
    Comparison comparison = new Comparison(false);
    comparison.compare(one, other, At.ROOT);
    return comparison.loss.map(Loss::path);
  }

  /** Returns the first of the heaviest losses. */
  Optional<Loss> loss() {
    return loss;
  }

  /** Returns the lost classes that a {@code Trailer} could restore, by their slots. */
  Map<String, String> lostClasses() {
    return classes;
  }

  /** Returns the notes for what only the result of a step keeps, by their slots. */
  Map<String, String> lostDetails() {
    return details;
  }

  /** Returns whether a map ignores the case of its keys only because it shares a slot. */
  boolean gainsLookup() {
    return gainsLookup;
  }

  /**
   * Keeps a loss unless an earlier one is as heavy. Each {@code %s} stands for one of the words.
   */
  private void add(At at, Weight weight, String change, String... words) {
    if (loss.filter(it -> it.weight().compareTo(weight) >= 0).isEmpty()) {
      loss = Optional.of(new Loss(at.path(), change.formatted((Object[]) words), weight));
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private void compare(Object sent, Object arrived, At at) {
    if (sent == arrived || at.depth() > MAX_DEPTH) {
      return;
    }
    if (checksOrder && sent != null && arrived != null) {
      OrderRules.findLost(sent, arrived).ifPresent(it -> add(at, Weight.CHANGE, "%s", it));
    }
    if (sent instanceof Timestamp it && FineTimestamps.isFine(it)) {
      details.put(FineTimestamps.SLOT, FineTimestamps.NOTE);
    }
    if (sent == null) {
      if (!EMPTY.contains(arrived) && !(arrived instanceof JsonNode it && it.isNull())) {
        add(at, Weight.CHANGE, "null would arrive as a value; let its class write the null");
      }
    } else if (arrived == null) {
      add(at, Weight.CHANGE, "a value would arrive as null; %s", FIELD_REMEDY);
    } else if (sent instanceof Optional<?> one && arrived instanceof Optional<?> other) {
      compare(one.orElse(null), other.orElse(null), at);
    } else if (sent instanceof Map<?, ?> one && arrived instanceof Map<?, ?> other) {
      compareLookups(one, other, at);
      pair(one, other, at).forEach(it -> compareEntries(one, other, it, at));
    } else if (sent instanceof Set<?> && arrived instanceof Set<?>) {
      pair(sent, arrived, at).forEach(it -> compare(it.sent(), it.arrived(), at.element()));
    } else if (isSequence(sent) && isSequence(arrived)) {
      compareInOrder((Collection<?>) sent, (Collection<?>) arrived, at);
    } else if (isTree(sent) && isTree(arrived)) {
      check(sent.toString().equals(arrived.toString()), sent, at);
    } else if (sent.getClass() != arrived.getClass()) {
      addOtherClass(sent, arrived, at);
    } else if (sent instanceof Object[] one) {
      compareInOrder(Arrays.asList(one), Arrays.asList((Object[]) arrived), at);
    } else if (Members.isOfJdk(sent.getClass()) || sent instanceof Enum) {
      check(isEqual(sent, arrived), sent, at);
    } else if (OpenAiModels.isModel(sent.getClass())) {
      check(sent.equals(arrived) || jsonOf(sent).equals(jsonOf(arrived)), sent, at);
    } else if (compared.put(sent, arrived) != arrived) {
      compareFields(sent, arrived, at);
    }
  }

  private static boolean isSequence(Object value) {
    return value instanceof Collection && !(value instanceof Set);
  }

  private static boolean isTree(Object value) {
    return value instanceof JsonNode || Jackson3Trees.isTree(value.getClass());
  }

  /** A class without {@code equals}, such as {@code AtomicLong}, is known only by its JSON. */
  private static boolean isEqual(Object sent, Object arrived) {
    return Objects.deepEquals(sent, arrived)
        || (!Members.of(sent.getClass()).hasEquals() && jsonOf(sent).equals(jsonOf(arrived)));
  }

  private void check(boolean isEqual, Object sent, At at) {
    if (!isEqual) {
      add(
          at,
          Weight.CHANGE,
          "the %s would arrive with another value; %s",
          nameOf(sent),
          sent instanceof Date
              ? "convert it to a type of java.time"
              : "use a type that JSON holds exactly, in a record");
    }
  }

  private void addOtherClass(Object sent, Object arrived, At at) {
    if (sent instanceof Iterable && sent.equals(arrived)) {
      return; // a collection of another language
    } else if (UntypedReader.canRestore(sent.getClass())) {
      classes.put(at.slot(), sent.getClass().getName());
    }
    boolean isSibling =
        !arrived.getClass().isInstance(sent)
            && supertypesOf(sent.getClass())
                .anyMatch(it -> it.isSealed() && !Members.isOfJdk(it) && it.isInstance(arrived));
    add(
        at,
        isSibling ? Weight.OTHER_SUBTYPE : Weight.CHANGE,
        "the class %s would arrive as %s; %s",
        nameOf(sent),
        nameOf(arrived),
        isSibling
            ? "name the subtypes with @JsonTypeInfo and @JsonSubTypes"
            : "declare that class or a sealed type, or name the subtypes with @JsonTypeInfo");
  }

  static Stream<Class<?>> supertypesOf(Class<?> type) {
    return Stream.concat(
        Stream.of(type),
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
            .flatMap(Comparison::supertypesOf));
  }

  private static String nameOf(Object value) {
    Class<?> type = value.getClass();
    return type.getSimpleName().isEmpty() ? type.getName() : type.getSimpleName();
  }

  private void compareFields(Object sent, Object arrived, At at) {
    for (Field field : fieldsThatCount(sent, arrived)) {
      Object one = Members.get(field, sent);
      Object other = Members.get(field, arrived);
      if (checksOrder && isUnset(field, one) && !isUnset(field, other)) {
        // A getter with a default, or that of a mock, shows a value that the field lacks.
        one = Members.show(field, sent);
        other = isUnset(field, one) ? other : Members.show(field, arrived);
      }
      if (!field.getType().isPrimitive()) {
        compare(one, other, at.field(field.getName()));
      } else if (!one.equals(other)) {
        add(at.field(field.getName()), Weight.CHANGE, "the value would be lost; %s", FIELD_REMEDY);
      }
    }
  }

  private static boolean isUnset(Field field, Object value) {
    return field.getType().isPrimitive()
        ? value.equals(false) || (value instanceof Number it && it.doubleValue() == 0)
        : value == null;
  }

  /** Does not trust {@code equals} with the hidden fields, because it may compare only an id. */
  private List<Field> fieldsThatCount(Object sent, Object arrived) {
    Members members = Members.of(sent.getClass());
    if (!members.differsInHiddenField(sent, arrived) || !sent.equals(arrived)) {
      return members.stored();
    }
    // Without the check of order, both values come from JSON, so only that can tell them apart.
    if (isOfScala(sent) || (!checksOrder && jsonOf(sent).equals(jsonOf(arrived)))) {
      return members.shown();
    }
    fillCaches(sent);
    fillCaches(arrived);
    return members.stored();
  }

  /** Equal collections of Scala may have different structures inside. */
  private static boolean isOfScala(Object value) {
    return value.getClass().getName().startsWith("scala.collection.");
  }

  /** Lets an object compute its JSON, hash code and text, so that its caches are no difference. */
  private static void fillCaches(Object value) {
    try {
      var _ = List.of(jsonOf(value), value.hashCode(), String.valueOf(value));
    } catch (RuntimeException | StackOverflowError hasNone) {
      // The fields are compared as they are.
    }
  }

  private void compareInOrder(Collection<?> sent, Collection<?> arrived, At at) {
    if (hasSameSize(sent, arrived, at)) {
      Iterator<?> other = arrived.iterator();
      At element = at.element();
      sent.forEach(it -> compare(it, other.next(), element));
    }
  }

  private boolean hasSameSize(Collection<?> sent, Collection<?> arrived, At at) {
    if (sent.size() != arrived.size()) {
      add(
          at,
          Weight.CHANGE,
          "the number of elements would change; use a list of records, and mark a second getter of that list with @JsonIgnore");
    }
    return sent.size() == arrived.size();
  }

  // ---- sets and maps

  private record Pair(Object sent, Object arrived) {}

  private void compareLookups(Map<?, ?> sent, Map<?, ?> arrived, At at) {
    if (!AnyCaseMap.ignoresCase(sent)) {
      gainsLookup |= arrived instanceof AnyCaseMap && AnyCaseMap.ignoresCase(arrived);
    } else if (!AnyCaseMap.ignoresCase(arrived)) {
      details.put(at.slot(), AnyCaseMap.NOTE);
    }
  }

  private void compareEntries(Map<?, ?> sent, Map<?, ?> arrived, Pair keys, At at) {
    compare(keys.sent(), keys.arrived(), at.field("(key)"));
    compare(sent.get(keys.sent()), arrived.get(keys.arrived()), at.key(keys.sent()));
  }

  /** Finds the partner of each element or key: an equal one, one with its JSON, or the next. */
  private List<Pair> pair(Object sent, Object arrived, At at) {
    Collection<?> keys = HashOrder.keysOf(sent);
    if (!hasSameSize(keys, HashOrder.keysOf(arrived), at)) {
      return List.of();
    }
    Map<Object, Object> free = new LinkedHashMap<>();
    HashOrder.keysOf(arrived).forEach(it -> free.put(it, it));
    List<Pair> pairs = new ArrayList<>();
    List<Integer> open = new ArrayList<>();
    for (Object key : keys) {
      if (!free.containsKey(key)) {
        open.add(pairs.size());
      }
      pairs.add(new Pair(key, free.remove(key)));
    }
    if (!open.isEmpty()) {
      pairByJson(pairs, open, free.values());
    }
    if (checksOrder && pairs.size() > 1) {
      Iterator<?> next = HashOrder.keysOf(arrived).iterator();
      boolean isInOrder = pairs.stream().allMatch(it -> Objects.equals(it.arrived(), next.next()));
      checkOrder(sent, arrived, isInOrder, at);
    }
    return pairs;
  }

  private static void pairByJson(List<Pair> pairs, List<Integer> open, Collection<Object> free) {
    Map<Bytes, Deque<Object>> byJson = new HashMap<>();
    free.stream()
        .filter(Objects::nonNull)
        .forEach(it -> byJson.computeIfAbsent(jsonOf(it), any -> new ArrayDeque<>()).add(it));
    Iterator<Object> next = free.iterator();
    for (int index : open) {
      Object key = pairs.get(index).sent();
      Object inTurn = next.hasNext() ? next.next() : null;
      Object same = byJson.getOrDefault(jsonOf(key), new ArrayDeque<>()).poll();
      pairs.set(index, new Pair(key, same == null ? inTurn : same));
    }
  }

  private void checkOrder(Object sent, Object arrived, boolean isInOrder, At at) {
    // A wrapper hides whether it has an EnumSet, whose order is fixed.
    boolean isWrapper = arrived.getClass().getEnclosingClass() == Collections.class;
    if (!isWrapper && HashOrder.varies(arrived)) {
      add(
          at,
          Weight.ORDER,
          "the order differs in each process, so a loop over it must start no steps; copy it into a linked or sorted set or map, and not with copyOf");
    } else if (!isInOrder && HashOrder.hasOwnOrder(sent)) {
      add(
          at,
          Weight.CHANGE,
          "the elements would arrive in another order; declare a List, a LinkedHashSet or a LinkedHashMap");
    }
  }

  private static Bytes jsonOf(Object value) {
    try {
      return Bytes.wrap(MeshJson.write(value));
    } catch (IllegalArgumentException hasNone) {
      return Bytes.EMPTY;
    }
  }
}
