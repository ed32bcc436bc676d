package dev.mesh.surface;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.apiguardian.api.API;

/**
 * Compiles examples. An example is a whole file if it begins with an import. Otherwise it is a
 * class or some statements, which see the stable API and the variables {@code system} and {@code
 * mesh}.
 */
final class Snippets {
  private static final Pattern CLASS_NAME = Pattern.compile("(?m)^(?:public )?class (\\w+)");

  private static final String PROGRAM =
      """
      import static java.nio.charset.StandardCharsets.UTF_8;
      import static org.junit.jupiter.api.Assertions.*;
      import com.fasterxml.jackson.databind.DeserializationFeature;
      import java.nio.file.Path;
      import java.time.*;
      import java.util.List;
      import java.util.Map;
      import java.util.concurrent.*;
      import java.util.concurrent.atomic.AtomicInteger;
      import org.apache.pekko.actor.typed.ActorSystem;
      import org.apache.pekko.persistence.query.*;
      %s
      abstract class Examples {
        ActorSystem<Void> system;
        Mesh mesh;
        Workflows workflows;
        MeshException failure;
        abstract static class Counter implements ReplicatedMachine {
          static Counter empty() { return null; }
        }
        %s
      }
      """;

  private Snippets() {}

  static void assertCompile(List<String> examples, Path folder) throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-Xlint:deprecation", "-Werror"));
    StringBuilder members = new StringBuilder();
    for (int i = 0; i < examples.size(); i++) {
      String example = examples.get(i).strip();
      Matcher name = CLASS_NAME.matcher(example);
      if (example.startsWith("import ") && name.find()) {
        arguments.add(write(folder, name.group(1), example));
      } else if (example.startsWith("class ")) {
        members.append(example);
      } else {
        members.append("void example%d() throws Exception {%n%s%n}%n".formatted(i, example));
      }
    }
    arguments.add(write(folder, "Examples", PROGRAM.formatted(imports(), members)));
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int result =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, errors, arguments.toArray(String[]::new));
    assertEquals(0, result, () -> errors.toString(StandardCharsets.UTF_8));
  }

  private static String write(Path folder, String className, String source) throws IOException {
    return Files.writeString(folder.resolve(className + ".java"), source).toString();
  }

  private static String imports() {
    return ApiTypes.promised().stream()
        .filter(type -> ApiTypes.status(type) == API.Status.STABLE)
        .filter(JavaClass::isTopLevelClass)
        .map(type -> "import " + type.getName() + ";\n")
        .collect(joining());
  }
}
