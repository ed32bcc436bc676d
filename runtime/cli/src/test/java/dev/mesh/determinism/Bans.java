package dev.mesh.determinism;

import dev.mesh.determinism.Reach.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.commons.AnalyzerAdapter;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.LineNumberNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

/** Finds the instructions of a method whose results can differ from one JVM to another. */
final class Bans {
  enum Ban {
    LOCALE(
        "format only with %s, and pass Locale.ROOT",
        "java/lang/String.to(Lower|Upper)Case\\(\\).*",
        "java/util/(Locale.getDefault|Scanner|Formatter|ResourceBundle|Currency).*",
        "java/text/.*",
        "java/time/format/DateTimeFormatter(Builder)?.(of|toFormatter)\\w*\\((?!.*Locale;).*"),
    ZONE(
        "name the zone",
        "java/time/(ZoneId.systemDefault|Clock.systemDefaultZone).*",
        "java/time/(?!Instant).*\\.now\\(\\).*",
        "java/(util/(TimeZone|Calendar|GregorianCalendar|Date)|sql/\\w+)\\..*"),
    CHARSET(
        "name the charset",
        "java/nio/charset/Charset.defaultCharset.*",
        "java/lang/String.(getBytes\\(\\)|<init>\\(\\[B(II)?\\)).*",
        "java/io/ByteArrayOutputStream.toString\\(\\).*",
        "java/io/(InputStreamReader|OutputStreamWriter|FileReader|FileWriter).<init>(?!.*Charset).*",
        "java/net/URL(En|De)coder.*\\(Ljava/lang/String;\\).*"),
    SYSTEM(
        "use a constant, such as \\n",
        "java/lang/System.(lineSeparator|getProperty|getProperties|getenv).*",
        "java/lang/(Integer.getInteger|Long.getLong|Boolean.getBoolean).*",
        "java/io/(PrintStream|PrintWriter|BufferedWriter.newLine|File.(s|pathS)eparator).*"),
    HASH_ORDER(
        "use a linked or a sorted collection, or a list",
        "java/util/(concurrent/)?(\\w*(?<!Linked)Hash(Map|Set)|Hashtable|Properties)"
            + ".(<init>|new).*",
        "java/util/(Set|Map).(copyOf|ofEntries|of\\(\\[).*",
        "java/util/Set.of\\((Ljava/lang/Object;){2,}\\).*",
        "java/util/Map.of\\((Ljava/lang/Object;){4,}\\).*",
        "java/util/stream/Collectors.(toSet|toUnmodifiable(Set|Map)|\\w*Concurrent).*",
        "java/util/stream/Collectors.(toMap|groupingBy)\\((?!.*Supplier;).*",
        "java/util/.*\\.(parallel|parallelStream|unordered)\\(.*"),
    IDENTITY(
        "use a value that the object has at every replica",
        "java/lang/System.identityHashCode.*",
        "(?!(java/lang/String|dev/mesh/protocols/Bytes)\\.).*\\.hashCode\\(\\)I",
        "java/util/(Objects.hash|Arrays.(deepHashCode|hashCode\\(\\[L)).*");

    private final String remedy;

    /** Matches a use of a method or a field, written as OWNER.NAME and the descriptor. */
    private final Pattern uses;

    Ban(String remedy, String... uses) {
      this.remedy = remedy;
      this.uses = Pattern.compile(String.join("|", uses));
    }
  }

  record Breach(Ban ban, String what, Method method, int line) {
    @Override
    public String toString() {
      return "%s:%s %s: %s; %s".formatted(method.owner().sourceFile, line, ban, what, ban.remedy);
    }
  }

  /** Matches a text with any conversion of a format but %s and %%. */
  private static final Pattern CONVERSION =
      Pattern.compile("(?s)([^%]|%%|%(\\d+\\$)?(\\.\\d+)?s)*+%[-#+0-9,(<.$\\x01]*[a-zA-Z].*");

  private final Method method;
  private final AnalyzerAdapter frame;
  private final List<Breach> breaches = new ArrayList<>();
  private int line;

  private Bans(Method method) {
    MethodNode code = method.code();
    this.method = method;
    this.frame = new AnalyzerAdapter(method.owner().name, code.access, code.name, code.desc, null);
  }

  static List<Breach> brokenBy(Method method) {
    Bans bans = new Bans(method);
    method.code().instructions.forEach(bans::check);
    return bans.breaches;
  }

  private void check(AbstractInsnNode instruction) {
    if (instruction instanceof LineNumberNode it) {
      line = it.line;
    }
    Reach.targetsOf(instruction).forEach(this::checkUse);
    textsOf(instruction)
        .filter(it -> CONVERSION.matcher(it).matches())
        .forEach(it -> add(it.contains("%n") ? Ban.SYSTEM : Ban.LOCALE, '"' + it + '"'));
    printedBy(instruction)
        .filter(Bans::printsItsIdentity)
        .forEach(it -> add(Ban.IDENTITY, "the text of a " + it.getSimpleName()));
    instruction.accept(frame);
  }

  private void checkUse(Handle target) {
    String use = target.getOwner() + "." + target.getName() + target.getDesc();
    for (Ban ban : Ban.values()) {
      // One hash code may be made of others, since only hash tables get to see it.
      boolean isHashOfHash = ban == Ban.IDENTITY && method.code().name.equals("hashCode");
      if (!isHashOfHash && ban.uses.matcher(use).matches()) {
        add(ban, target.getOwner() + "." + target.getName());
      }
    }
  }

  private void add(Ban ban, String what) {
    breaches.add(new Breach(ban, what, method, line));
  }

  /** Returns the constant texts, since each of them may become a format somewhere. */
  private static Stream<String> textsOf(AbstractInsnNode instruction) {
    Stream<Object> constants =
        instruction instanceof InvokeDynamicInsnNode it
            ? Arrays.stream(it.bsmArgs)
            : instruction instanceof LdcInsnNode it ? Stream.of(it.cst) : Stream.of();
    return constants.filter(String.class::isInstance).map(String.class::cast);
  }

  /** Returns the types of the objects that become text, or arguments of a format. */
  private Stream<Class<?>> printedBy(AbstractInsnNode instruction) {
    int count = 0;
    if (instruction instanceof InvokeDynamicInsnNode it && it.name.startsWith("makeConcat")) {
      count = (Type.getArgumentsAndReturnSizes(it.desc) >> 2) - 1;
    } else if (instruction instanceof MethodInsnNode it) {
      Set<String> printing =
          Set.of(
              "toString()Ljava/lang/String;",
              "valueOf(Ljava/lang/Object;)Ljava/lang/String;",
              "append(Ljava/lang/Object;)Ljava/lang/StringBuilder;");
      count = printing.contains(it.name + it.desc) ? 1 : 0;
    } else if (instruction.getOpcode() == Opcodes.AASTORE && formats()) {
      count = frame.stack.get(frame.stack.size() - 3).equals("[Ljava/lang/Object;") ? 1 : 0;
    }
    return count == 0
        ? Stream.of()
        : frame.stack.subList(frame.stack.size() - count, frame.stack.size()).stream()
            .filter(String.class::isInstance)
            .map(it -> Reach.load((String) it));
  }

  private boolean formats() {
    return Arrays.stream(method.code().instructions.toArray())
        .flatMap(Bans::textsOf)
        .anyMatch(it -> it.contains("%s"));
  }

  private static boolean printsItsIdentity(Class<?> type) {
    try {
      return type.isArray()
          || (!Modifier.isAbstract(type.getModifiers())
              && type != Object.class
              && type.getMethod("toString").getDeclaringClass() == Object.class);
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }
}
