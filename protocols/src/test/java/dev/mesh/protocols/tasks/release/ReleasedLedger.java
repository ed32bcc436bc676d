package dev.mesh.protocols.tasks.release;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.MemoryRows;
import dev.mesh.protocols.tasks.rows.Rows;
import dev.mesh.protocols.tasks.simulation.LedgerLog;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * The {@link LedgerState} of a released build, which a class loader of its own takes from its jar.
 */
final class ReleasedLedger implements AutoCloseable {
  private final URLClassLoader loader;
  private final Class<?> stateType;
  private final Class<?> rowsType;
  private final Method wrapKey;
  private final Method arrayOfKey;
  private final Method wrapBytes;
  private final Method arrayOfBytes;
  private final Method visit;
  private final Method apply;
  private final Method checkpoint;

  ReleasedLedger(Path jar) throws IOException, ReflectiveOperationException {
    loader =
        new URLClassLoader(new URL[] {jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader());
    stateType = released(LedgerState.class);
    rowsType = released(Rows.class);
    apply = stateType.getMethod("apply", released(Bytes.class));
    checkpoint = stateType.getMethod("checkpoint", BiConsumer.class);
    wrapKey = released(Key.class).getMethod("wrap", byte[].class);
    arrayOfKey = released(Key.class).getMethod("array");
    wrapBytes = released(Bytes.class).getMethod("wrap", byte[].class);
    arrayOfBytes = released(Bytes.class).getMethod("toArray");
    visit =
        released(Rows.Visitor.class).getMethod("visit", released(Key.class), released(Bytes.class));
  }

  private Class<?> released(Class<?> type) throws ClassNotFoundException {
    return loader.loadClass(type.getName());
  }

  /** Opens the state on a disk, applies entries, and writes a checkpoint. Returns the verdicts. */
  List<Bytes> apply(MemoryRows disk, List<Bytes> entries) {
    Object state = create(stateType, List.of(rowsType), List.of(rowsOn(disk)));
    return store(
        disk, state, entries.stream().map(it -> invoke(apply, state, toReleased(it))).toList());
  }

  /** Does the same with bounds, levels and discards, which a release has from 0.4 on. */
  List<Bytes> apply(MemoryRows disk, LedgerBounds bounds, List<LedgerLog.Entry> entries) {
    try {
      // The bounds lie in another package in each release.
      Class<?> boundsType =
          Stream.of(stateType.getConstructors())
              .filter(it -> it.getParameterCount() == 2)
              .findFirst()
              .orElseThrow()
              .getParameterTypes()[1];
      List<Integer> numbers = Recording.numbersOf(bounds);
      Object theirs = create(boundsType, Collections.nCopies(numbers.size(), int.class), numbers);
      Object state =
          create(stateType, List.of(rowsType, boundsType), List.of(rowsOn(disk), theirs));
      Method atLevel = stateType.getMethod("apply", released(Bytes.class), int.class, List.class);
      return store(
          disk,
          state,
          entries.stream()
              .map(it -> invoke(atLevel, state, toReleased(it.bytes()), it.level(), it.discarded()))
              .toList());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("the release has no feature levels", e);
    }
  }

  /** Writes a checkpoint, and returns the release's verdicts. */
  private List<Bytes> store(MemoryRows disk, Object state, List<Object> verdicts) {
    BiConsumer<Object, Optional<?>> writer =
        (key, value) -> disk.write(toKey(key), value.map(this::toBytes));
    invoke(checkpoint, state, writer);
    return verdicts.stream().map(this::toBytes).toList();
  }

  private static Object create(Class<?> type, List<Class<?>> parameters, List<?> arguments) {
    try {
      return type.getConstructor(parameters.toArray(Class<?>[]::new))
          .newInstance(arguments.toArray());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("the release cannot create its " + type.getSimpleName(), e);
    }
  }

  private Object rowsOn(MemoryRows disk) {
    InvocationHandler rows =
        (proxy, method, arguments) -> {
          if (method.getName().equals("get")) {
            return disk.get(toKey(arguments[0])).map(this::toReleased);
          }
          disk.scan(
              toKey(arguments[0]),
              toKey(arguments[1]),
              (Boolean) arguments[2],
              (key, value) ->
                  (Boolean)
                      invoke(
                          visit,
                          arguments[3],
                          invoke(wrapKey, null, (Object) key.array()),
                          toReleased(value)));
          return null;
        };
    return Proxy.newProxyInstance(loader, new Class<?>[] {rowsType}, rows);
  }

  private Object toReleased(Bytes bytes) {
    return invoke(wrapBytes, null, (Object) bytes.toArray());
  }

  private Bytes toBytes(Object released) {
    return Bytes.wrap((byte[]) invoke(arrayOfBytes, released));
  }

  private Key toKey(Object released) {
    return Key.wrap((byte[]) invoke(arrayOfKey, released));
  }

  private static Object invoke(Method method, Object target, Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("the release fails in " + method.getName(), e);
    }
  }

  @Override
  public void close() throws IOException {
    loader.close();
  }
}
