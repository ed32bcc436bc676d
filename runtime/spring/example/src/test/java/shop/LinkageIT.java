package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/**
 * Checks that all methods and fields that the mesh uses exist in the libraries that Spring Boot has
 * chosen. The JVM would notice a missing one only when a rare path runs.
 */
class LinkageIT {
  private static final int ASM = SpringAsmInfo.ASM_VERSION;

  /** The beginnings of the references that the mesh follows only after a check, or that exist. */
  private static final List<String> SKIPPED =
      List.of(
          "[",
          "java/",
          "dev/mesh/",
          "org/conscrypt/",
          "org/springframework/boot/actuate/health/",
          "org/springframework/boot/health/",
          "org/springframework/jdbc/",
          "org/springframework/transaction/",
          "io/opentelemetry/api/GlobalOpenTelemetry.getOrNoop");

  private record Reference(String owner, String member) {}

  private final Set<Reference> references = new HashSet<>();
  private final Map<String, Set<String>> members = new HashMap<>();

  @Test
  void theLibrariesHaveAllThatTheMeshUses() throws IOException {
    for (Resource type :
        new PathMatchingResourcePatternResolver().getResources("classpath*:dev/mesh/**/*.class")) {
      new ClassReader(type.getContentAsByteArray())
          .accept(new ReferenceFinder(), ClassReader.SKIP_DEBUG);
    }
    assertTrue(references.stream().anyMatch(it -> it.owner().startsWith("io/netty/")));
    Set<String> missing = new TreeSet<>();
    for (Reference it : references) {
      String name = it.owner() + "." + it.member();
      if (SKIPPED.stream().noneMatch(name::startsWith)
          && !membersOf(it.owner()).contains(it.member())) {
        missing.add(name);
      }
    }
    assertEquals(Set.of(), missing);
  }

  /** Returns the own and the inherited members of a class; none if the class is missing. */
  private Set<String> membersOf(String type) {
    if (!members.containsKey(type)) {
      Set<String> found = new HashSet<>();
      try (InputStream file = getClass().getClassLoader().getResourceAsStream(type + ".class")) {
        if (file != null) {
          new ClassReader(file).accept(new MemberFinder(found), ClassReader.SKIP_CODE);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      members.put(type, found);
    }
    return members.get(type);
  }

  private final class MemberFinder extends ClassVisitor {
    private final Set<String> found;

    MemberFinder(Set<String> found) {
      super(ASM);
      this.found = found;
    }

    @Override
    public void visit(
        int version, int access, String name, String generic, String base, String[] interfaces) {
      if (base != null) {
        found.addAll(membersOf(base));
      }
      List.of(interfaces).forEach(it -> found.addAll(membersOf(it)));
    }

    @Override
    public FieldVisitor visitField(
        int access, String name, String type, String generic, Object value) {
      found.add(name + type);
      return null;
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String type, String generic, String[] thrown) {
      found.add(name + type);
      return null;
    }
  }

  private final class ReferenceFinder extends ClassVisitor {
    ReferenceFinder() {
      super(ASM);
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String method, String own, String generic, String[] thrown) {
      return new MethodVisitor(ASM) {
        @Override
        public void visitMethodInsn(
            int code, String owner, String name, String type, boolean isInterface) {
          references.add(new Reference(owner, name + type));
        }

        @Override
        public void visitFieldInsn(int code, String owner, String name, String type) {
          references.add(new Reference(owner, name + type));
        }

        @Override
        public void visitInvokeDynamicInsn(
            String name, String type, Handle factory, Object... arguments) {
          for (Object argument : arguments) {
            if (argument instanceof Handle it) {
              references.add(new Reference(it.getOwner(), it.getName() + it.getDesc()));
            }
          }
        }
      };
    }
  }
}
