package dev.mesh.langchain4j.release05;

import dev.langchain4j.memory.ChatMemory;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A snapshot of the objects in which a tool can keep state: all that its fields lead to, up to a
 * budget. An object that another run has seen is shared, so the snapshot leaves it out, with all
 * that it holds.
 */
final class Holders {
  static final int MAX_VALUES = 50_000;
  private static final int MAX_PATH_CHARS = 200;
  private static final ReferenceQueue<Object> COLLECTED = new ReferenceQueue<>();

  /** The first run that has seen each object. */
  private static final Map<Identity, Identity> RUNS = new ConcurrentHashMap<>();

  /** The objects that a second run has seen. */
  private static final Set<Identity> SHARED = ConcurrentHashMap.newKeySet();

  /**
   * An object with state.
   *
   * @param isData false if a change may only be the bookkeeping of a library, such as a cache
   * @param isOfRun whether it surely belongs to one run, as the holder of that run's steps does
   */
  record Holder(String path, int hash, boolean isData, boolean isOfRun) {}

  /** A value without parts. */
  record Leaf(String path, Object value, boolean isData) {}

  /** An object that has yet to be read, and the package of the application that holds it. */
  private record Found(
      String path, Object value, String application, boolean isInData, boolean isInRunsObject) {}

  private static final class Identity extends WeakReference<Object> {
    private final int hash;

    Identity(Object object) {
      super(object, COLLECTED);
      hash = System.identityHashCode(object);
    }

    @Override
    public boolean equals(Object other) {
      Object object = get();
      return this == other
          || (object != null && other instanceof Identity it && it.refersTo(object));
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }

  final IdentityHashMap<Object, Holder> byObject = new IdentityHashMap<>();
  final Map<String, ChatMemory> memories = new TreeMap<>();
  final Map<String, ThreadLocal<?>> variables = new TreeMap<>();

  /** The values of a snapshot {@linkplain #withShared with shared objects}. */
  final List<Leaf> leaves = new ArrayList<>();

  /** Null in a snapshot with shared objects. */
  private final Steps run;

  private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Queue<Found> inData = new ArrayDeque<>();
  private final Queue<Found> inLibraries = new ArrayDeque<>();
  private int valuesLeft = MAX_VALUES;

  /** Takes a snapshot. Its paths begin with the names of the roots, as in {@code Shop.cart}. */
  Holders(Map<String, Object> roots, Steps run) {
    this.run = run;
    roots.forEach((name, it) -> addLeaf(name, it, true));
    roots.forEach((name, it) -> inData.add(new Found(name, it, ownerOf(it), true, false)));
    while (isWhole() && !(inData.isEmpty() && inLibraries.isEmpty())) {
      visit(inData.isEmpty() ? inLibraries.remove() : inData.remove());
    }
  }

  /** Takes a snapshot that does not depend on what other runs have seen, and lists its values. */
  static Holders withShared(Map<String, Object> roots) {
    Holders holders = new Holders(roots, null);
    holders.variables.forEach((path, it) -> holders.addLeaf(path, it.get(), true));
    return holders;
  }

  private void addLeaf(String path, Object value, boolean isData) {
    if (run != null || value == null) {
      return;
    } else if (Contents.isPlain(value) || Contents.isValueOfJdk(value)) {
      leaves.add(new Leaf(path, value, isData));
    } else if (Contents.stateOf(value) != 0) {
      leaves.add(new Leaf(path, Contents.stateOf(value), false));
    }
  }

  /** Returns false if the budget has ended before the objects. */
  boolean isWhole() {
    return valuesLeft > 0;
  }

  /** Returns the first two parts of an object's package; "?" for the JDK and the framework. */
  private static String ownerOf(Object value) {
    String name = value.getClass().getPackageName();
    int end = name.indexOf('.', name.indexOf('.') + 1);
    return Contents.isOfJdk(value.getClass()) || name.startsWith("dev.langchain4j.")
        ? "?"
        : name.substring(0, end < 0 ? name.length() : end);
  }

  private void visit(Found found) {
    Object value = found.value();
    if (Contents.isPlain(value) || isMachinery(value) || !visited.add(value)) {
      return;
    } else if (value instanceof ThreadLocal<?> variable) {
      variables.put(found.path(), variable);
      return;
    } else if (MemoryEdits.isWatched(value)) {
      memories.put(found.path(), (ChatMemory) value);
      return;
    }
    String owner = ownerOf(value);
    // A container of the JDK as a root leaves it to its members to name the application.
    String application = found.application().equals("?") ? owner : found.application();
    boolean isOwn = !owner.equals("?") && owner.equals(application);
    if (isOwn) {
      variables.putAll(Contents.variablesOf(value.getClass()));
    }
    if (run == null || !isShared(value, run)) {
      read(found, application, isOwn || Contents.isOfJdk(value.getClass()));
    }
  }

  private void read(Found found, String application, boolean isKnown) {
    Object value = found.value();
    Map<String, Object> fields = Contents.fieldsOf(value);
    boolean hasSteps = fields.values().stream().anyMatch(Steps.class::isInstance);
    // A library's class with an equality, such as a JSON node, keeps data in its collections.
    boolean holdsData =
        found.isInData()
            && (isKnown || Contents.overrides(value.getClass(), "equals", Object.class));
    List<Map.Entry<String, Object>> parts = elementsOf(value);
    fields.forEach((name, it) -> parts.add(Map.entry("." + name, it)));
    int hash = Contents.stateOf(value);
    for (Map.Entry<String, Object> part : parts) {
      Object it = part.getValue();
      hash = 31 * hash + part.getKey().hashCode();
      hash = 31 * hash + (Contents.isPlain(it) ? it.hashCode() : System.identityHashCode(it));
      if (run == null) {
        addLeaf(pathOf(found, part.getKey()), it, holdsData);
      }
      if (!Contents.isPlain(it)) {
        (holdsData ? inData : inLibraries)
            .add(new Found(pathOf(found, part.getKey()), it, application, holdsData, hasSteps));
      }
    }
    valuesLeft -= parts.size();
    String name = value.getClass().getName();
    boolean isOfRun =
        hasSteps
            || (found.isInRunsObject()
                && Contents.isOfJdk(value.getClass())
                && !name.contains("concurrent")
                && !name.contains("Synchronized"));
    byObject.put(value, new Holder(found.path(), hash, found.isInData() && isKnown, isOfRun));
  }

  /** Names each element by its index, unless the order may differ in another run. */
  private List<Map.Entry<String, Object>> elementsOf(Object value) {
    List<Map.Entry<String, Object>> parts = new ArrayList<>();
    if (!Contents.isContainer(value)) {
      return parts;
    }
    try {
      Object[] elements = Contents.elementsOf(value).limit(valuesLeft).toArray();
      for (int i = 0; i < elements.length; i++) {
        String place = value instanceof Set || value instanceof Map ? "" : Integer.toString(i);
        if (value instanceof Map && i % 2 == 1 && Contents.isPlain(elements[i - 1])) {
          place = "#" + Integer.toHexString(elements[i - 1].toString().hashCode());
        }
        parts.add(Map.entry("[" + place + "]", Objects.requireNonNullElse(elements[i], "")));
      }
    } catch (RuntimeException changedByAnotherThread) {
      parts.add(Map.entry("[]", new Object()));
    }
    return parts;
  }

  private static String pathOf(Found parent, String part) {
    String path = parent.path() + part;
    return path.length() <= MAX_PATH_CHARS
        ? path
        : "%s...%08x".formatted(path.substring(0, MAX_PATH_CHARS / 2), path.hashCode());
  }

  /** Returns whether an object only leads to the state of the whole process. */
  private static boolean isMachinery(Object value) {
    return value instanceof Steps
        || value instanceof Workflows
        || value instanceof Class
        || value instanceof ClassLoader
        || value instanceof Thread;
  }

  /** Notes that a run uses an object, and returns whether another run has used that object. */
  static boolean isShared(Object value, Steps run) {
    for (Reference<?> gone = COLLECTED.poll(); gone != null; gone = COLLECTED.poll()) {
      RUNS.remove(gone);
      SHARED.remove(gone);
    }
    Identity identity = new Identity(value);
    if (!RUNS.computeIfAbsent(identity, it -> new Identity(run)).refersTo(run)) {
      SHARED.add(identity);
    }
    return SHARED.contains(identity);
  }
}
