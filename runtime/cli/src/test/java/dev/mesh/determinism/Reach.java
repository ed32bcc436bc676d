package dev.mesh.determinism;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/**
 * Finds the methods that some methods can reach. In doubt, a method counts as reached:
 *
 * <ul>
 *   <li>A call reaches each override, and a lambda is reached where it is made.
 *   <li>The use of a static field, a set or a map reaches the methods that assign this field.
 *   <li>A constructor reaches the methods that a library may call back, such as {@code run}.
 * </ul>
 *
 * <p>The search does not enter libraries, and misses the lambdas that other code hands in.
 */
final class Reach {
  record Method(ClassNode owner, MethodNode code) {
    @Override
    public String toString() {
      return owner.name.substring(owner.name.lastIndexOf('/') + 1) + "." + code.name;
    }
  }

  private final Map<String, ClassNode> classes = new HashMap<>();
  private final Map<String, List<ClassNode>> subtypes = new HashMap<>();

  /** The methods that assign each field, by OWNER.NAME. */
  private final Map<String, List<Handle>> writers = new HashMap<>();

  /** Each reached method, with the first method that was found to call it. */
  private final Map<Method, Optional<Method>> callers = new LinkedHashMap<>();

  private final Deque<Method> unread = new ArrayDeque<>();

  Reach(Collection<ClassNode> all, Predicate<Method> isRoot) {
    all.forEach(it -> classes.put(it.name, it));
    all.forEach(this::index);
    all.stream().flatMap(Reach::methodsOf).filter(isRoot).forEach(it -> add(it, Optional.empty()));
    while (!unread.isEmpty()) {
      Method caller = unread.remove();
      calledBy(caller).forEach(it -> add(it, Optional.of(caller)));
    }
  }

  Set<Method> methods() {
    return callers.keySet();
  }

  /** Returns a shortest chain of calls to a method, from the method back to a root. */
  String pathTo(Method method) {
    return method + callers.get(method).map(it -> " < " + pathTo(it)).orElse("");
  }

  static ClassNode nodeOf(ClassReader file) {
    ClassNode type = new ClassNode();
    file.accept(type, ClassReader.EXPAND_FRAMES);
    return type;
  }

  static Class<?> load(String internalName) {
    try {
      return Class.forName(internalName.replace('/', '.'), false, Reach.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the method that a lambda or a method reference runs, or that a call names. */
  static Stream<Handle> targetsOf(AbstractInsnNode instruction) {
    if (instruction instanceof MethodInsnNode it) {
      return Stream.of(new Handle(0, it.owner, it.name, it.desc, it.itf));
    } else if (instruction instanceof FieldInsnNode it) {
      return Stream.of(new Handle(0, it.owner, it.name, it.desc, false));
    }
    return instruction instanceof InvokeDynamicInsnNode it
        ? Arrays.stream(it.bsmArgs).filter(Handle.class::isInstance).map(Handle.class::cast)
        : Stream.of();
  }

  private void index(ClassNode type) {
    withSupertypes(type.name)
        .forEach(it -> subtypes.computeIfAbsent(it, any -> new ArrayList<>()).add(type));
    for (MethodNode method : type.methods) {
      for (AbstractInsnNode instruction : method.instructions) {
        if (instruction instanceof FieldInsnNode it && isTraced(it)) {
          writersOf(it.owner, it.name)
              .add(new Handle(0, type.name, method.name, method.desc, false));
        }
      }
    }
  }

  private static boolean isTraced(FieldInsnNode use) {
    return use.getOpcode() == Opcodes.PUTSTATIC
        || (use.getOpcode() == Opcodes.PUTFIELD
            && use.desc.matches("Ljava/util/.*(Set|Map|Collection);"));
  }

  private List<Handle> writersOf(String owner, String name) {
    return writers.computeIfAbsent(owner + "." + name, any -> new ArrayList<>());
  }

  private void add(Method method, Optional<Method> caller) {
    if (callers.putIfAbsent(method, caller) == null) {
      unread.add(method);
    }
  }

  private Stream<Method> calledBy(Method caller) {
    return Stream.concat(
        caller.code().name.equals("<init>") ? callbacksOf(caller.owner().name) : Stream.of(),
        Arrays.stream(caller.code().instructions.toArray())
            .flatMap(Reach::targetsOf)
            .filter(it -> classes.containsKey(it.getOwner()))
            .flatMap(it ->
                Stream.concat(
                    Stream.of(it),
                    withSupertypes(it.getOwner())
                        .filter(classes::containsKey)
                        .flatMap(owner -> writersOf(owner, it.getName()).stream())))
            .filter(it -> classes.containsKey(it.getOwner()))
            .distinct()
            .flatMap(this::candidatesFor));
  }

  private Stream<Method> candidatesFor(Handle call) {
    Stream<String> owners =
        call.getName().startsWith("<")
            ? Stream.of(call.getOwner())
            : subtypes.get(call.getOwner()).stream().flatMap(it -> withSupertypes(it.name));
    return owners
        .distinct()
        .flatMap(this::methodsOf)
        .filter(
            it -> it.code().name.equals(call.getName()) && it.code().desc.equals(call.getDesc()));
  }

  private Stream<Method> callbacksOf(String type) {
    List<String> callbacks =
        withSupertypes(type)
            .filter(it -> !classes.containsKey(it))
            .flatMap(it -> Arrays.stream(load(it).getMethods()))
            .map(it -> it.getName() + Type.getMethodDescriptor(it))
            .toList();
    return withSupertypes(type)
        .flatMap(this::methodsOf)
        .filter(it -> callbacks.contains(it.code().name + it.code().desc));
  }

  /** Returns a type and its supertypes, up to the first ones that belong to a library. */
  private Stream<String> withSupertypes(String name) {
    ClassNode type = classes.get(name);
    return type == null
        ? Stream.of(name)
        : Stream.concat(
                Stream.of(name),
                Stream.concat(Stream.of(type.superName), type.interfaces.stream())
                    .flatMap(this::withSupertypes))
            .distinct();
  }

  private Stream<Method> methodsOf(String type) {
    return Stream.ofNullable(classes.get(type)).flatMap(Reach::methodsOf);
  }

  private static Stream<Method> methodsOf(ClassNode type) {
    return type.methods.stream().map(it -> new Method(type, it));
  }
}
