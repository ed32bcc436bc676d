package dev.mesh.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import dev.mesh.Mesh;
import dev.mesh.workflow.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;

/** Keeps several contexts alive in one JVM, as Spring's tests do. */
@Tag("lane2")
class OwnFolderTest {
  private static final Kind<String, String> REPEAT = Kind.of("repeat", String.class, String.class);

  @ImportAutoConfiguration(MeshAutoConfiguration.class)
  static class Application {
    @MeshHandler("repeat")
    String repeat(String text) {
      return text;
    }
  }

  @AutoConfigureTestMesh
  @SpringBootTest(
      classes = Application.class,
      properties = {
        "mesh.data-dir=target/production",
        "mesh.seeds[0]=127.0.0.1:1",
        "mesh.expect=3",
        "mesh.replication.groups=1"
      })
  static class First {}

  @TestPropertySource(properties = "mesh.http.port=7070")
  static class Second extends First {}

  @Test
  void eachContextOfATestHasItsOwnMeshAndNobodyElseGetsItsFolder() {
    TestContext first = new TestContextManager(First.class).getTestContext();
    TestContext second = new TestContextManager(Second.class).getTestContext();
    Path folder;
    try {
      folder = Path.of(config(first).getString("mesh.data-dir"));
      assertNotEquals(folder.toString(), config(second).getString("mesh.data-dir"));
      assertEquals(0, config(second).getInt("mesh.http.port"));
      assertEquals(1, config(second).getInt("mesh.replication.groups"));
      assertRefused(folder);
      assertEquals("a", mesh(first).workflows().start(REPEAT.task("a").id("same")).result());
      assertEquals("b", mesh(second).workflows().start(REPEAT.task("b").id("same")).result());
    } finally {
      first.markApplicationContextDirty(null);
      second.markApplicationContextDirty(null);
    }
    assertFalse(Files.exists(folder));
    assertFalse(Files.exists(Path.of("target/production")));
  }

  private static void assertRefused(Path folder) {
    SpringApplicationBuilder another =
        new SpringApplicationBuilder(Application.class)
            .properties("mesh.data-dir=" + folder, "pekko.remote.artery.canonical.port=0");
    String message = assertThrows(RuntimeException.class, another::run).getMessage();
    assertTrue(message.contains("in use by another peer of this JVM"), message);
    assertTrue(message.contains("@AutoConfigureTestMesh"), message);
  }

  private static Mesh mesh(TestContext test) {
    return test.getApplicationContext().getBean(Mesh.class);
  }

  private static Config config(TestContext test) {
    return mesh(test).system().settings().config();
  }
}
