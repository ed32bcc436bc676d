package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs exact kinds through the suite and both simulations, with {@code release05} hidden. */
@Tag("lane2")
class WithoutRelease05Test {

  /** Loads the project's classes again, apart from the frozen ones. */
  private static final class HidingLoader extends ClassLoader {
    /** A vote is a task with a plain handler, so it needs the endings of those. */
    private final boolean hasVotes;

    HidingLoader(boolean hasVotes) {
      super(WithoutRelease05Test.class.getClassLoader());
      this.hasVotes = hasVotes;
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
        throws ClassNotFoundException {
      if (!name.startsWith("dev.mesh.")) {
        return super.loadClass(name, resolve);
      }
      Class<?> known = findLoadedClass(name);
      return known == null ? findClass(name) : known;
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
        boolean isForVotes = hasVotes && name.contains(".release05.Cleanup");
        if (in == null || (name.contains(".release05.") && !isForVotes)) {
          throw new ClassNotFoundException(name);
        }
        byte[] code = in.readAllBytes();
        return defineClass(name, code, 0, code.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"suite", "workflows", "ordinaryCode", "otherKindsFail"})
  void passes(String check) throws Throwable {
    ClassLoader loader = new HidingLoader(check.equals("workflows"));
    Method method = loader.loadClass(getClass().getName()).getDeclaredMethod(check);
    method.setAccessible(true);
    ClassLoader own = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(loader);
    try {
      method.invoke(null);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    } finally {
      Thread.currentThread().setContextClassLoader(own);
    }
  }

  static void suite() throws IOException {
    HistorySuiteTest.checkExactRuns();
  }

  static void workflows() {
    WorkflowSimulationTest.checkExactSeeds(Exactness.ALWAYS);
  }

  static void ordinaryCode() {
    OrdinaryCodeSimulationTest.checkSeeds(Exactness.ALWAYS, 300);
  }

  static void otherKindsFail() {
    Throwable failure =
        assertThrows(
            Throwable.class, () -> OrdinaryCodeSimulationTest.checkSeeds(Exactness.NEVER, 1));
    assertTrue(String.valueOf(failure.getCause()).contains("release05"), failure::toString);
  }
}
