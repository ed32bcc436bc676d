package dev.mesh.persistence.store;

import static dev.mesh.persistence.store.StoreFixtures.killedCopy;
import static dev.mesh.persistence.store.StoreFixtures.logs;
import static dev.mesh.persistence.store.StoreFixtures.settings;
import static dev.mesh.persistence.store.StoreFixtures.utf8;
import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

/** Tests which folders a store accepts and which it refuses. */
class StoreOpeningTest {
  private static final int WRITES = 50;

  @TempDir Path temp;

  private static void write(Store store, int i) {
    store.writeNow(new Batch().put(Keyspace.EVENTS, utf8("key" + i), new byte[200]));
  }

  /** Returns the folder of a peer that was killed after some writes. */
  private Path killed() {
    try (Store store = Store.open(temp.resolve("data"), settings())) {
      for (int i = 0; i < WRITES; i++) {
        write(store, i);
      }
      return killedCopy(store.folder(), temp.resolve("killed"));
    }
  }

  @Test
  void cutsOffZerosAtTheEnd() throws IOException {
    Path folder = killed();
    Path log = logs(folder).get(0);
    try (FileChannel channel = FileChannel.open(log, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.allocate(5000), channel.size());
    }
    try (Store store = Store.open(folder, settings())) {
      assertNotNull(store.get(Keyspace.EVENTS, utf8("key" + (WRITES - 1))));
      write(store, WRITES);
    }
    try (Store store = Store.open(folder, settings())) {
      assertNotNull(store.get(Keyspace.EVENTS, utf8("key" + WRITES)));
    }
  }

  @Test
  void refusesATruncatedLogFileThatIsNotTheNewest() throws IOException {
    StoreSettings small = new StoreSettings(1 << 20, 64 << 10, 64 << 20, 64 << 20);
    Path folder;
    try (Store store = Store.open(temp.resolve("data"), small)) {
      store.writeNow(new Batch().put(Keyspace.SNAPSHOTS, utf8("first"), new byte[200]));
      store.writeNow(new Batch().put(Keyspace.SNAPSHOTS, utf8("second"), new byte[200]));
      for (int i = 0; logs(store.folder()).size() < 2; i++) {
        write(store, i);
      }
      folder = killedCopy(store.folder(), temp.resolve("killed"));
    }
    try (FileChannel channel = FileChannel.open(logs(folder).get(0), StandardOpenOption.WRITE)) {
      channel.truncate(500);
    }
    assertThrows(StoreException.class, () -> Store.open(folder, settings()));
  }

  @Test
  void canBeOpenedAgainAfterAFailedStart() {
    IllegalStateException failure = new IllegalStateException("a later step of the start fails");
    assertSame(
        failure,
        assertThrows(
            IllegalStateException.class,
            () ->
                Store.open(
                    temp,
                    settings(),
                    engine -> {
                      throw failure;
                    })));
    try (Store store = Store.open(temp, settings())) {
      write(store, 1);
    }
  }

  @Test
  void refusesAFolderInUseInThisProcess() {
    try (Store first = Store.open(temp, settings())) {
      StoreException refusal =
          assertThrows(StoreException.class, () -> Store.open(first.folder(), settings()));
      assertTrue(refusal.getMessage().contains("in use by another peer of this JVM"));
    }
    Store.open(temp, settings()).close();
  }

  @Test
  void refusesAFolderInUseByAnotherProcess() throws Exception {
    try (Store ours = Store.open(temp, settings())) {
      // None of these may cost this process its lock.
      assertTrue(Store.isInUse(temp));
      assertThrows(StoreException.class, () -> Store.open(temp, settings()));
      assertThrows(StoreException.class, () -> ReadOnlyStore.open(temp, settings()));
      assertRefusedInAnotherClassLoader(temp);
      Process other =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-cp",
                  System.getProperty(
                      "surefire.test.class.path", System.getProperty("java.class.path")),
                  StoreOpener.class.getName(),
                  ours.folder().toString())
              .redirectErrorStream(true)
              .start();
      String said = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertTrue(other.waitFor(SOON.toSeconds(), TimeUnit.SECONDS));
      assertEquals(7, other.exitValue(), said);
      assertTrue(said.contains("in use by process " + ProcessHandle.current().pid()), said);
      assertTrue(said.contains("mesh.data-dir"), said);
    }
  }

  private static void assertRefusedInAnotherClassLoader(Path folder) throws Exception {
    URL[] classes = {FolderLock.class.getProtectionDomain().getCodeSource().getLocation()};
    try (URLClassLoader loader =
        new URLClassLoader(classes, FolderLock.class.getClassLoader()) {
          @Override
          public Class<?> loadClass(String name) throws ClassNotFoundException {
            return name.startsWith(FolderLock.class.getPackageName())
                ? findClass(name)
                : super.loadClass(name);
          }
        }) {
      Method take =
          loader.loadClass(FolderLock.class.getName()).getDeclaredMethod("take", Path.class);
      take.setAccessible(true);
      Throwable refusal =
          assertThrows(InvocationTargetException.class, () -> take.invoke(null, folder)).getCause();
      assertTrue(refusal.getMessage().contains("another peer of this JVM"), refusal.toString());
    }
  }

  /** Another process: prints why it cannot open the store, and exits with 7. */
  static final class StoreOpener {
    private StoreOpener() {}

    public static void main(String[] args) {
      try (Store store = Store.open(Path.of(args[0]), settings())) {
        System.out.println("opened " + store.folder());
      } catch (StoreException e) {
        System.out.println(e.getMessage());
        System.exit(7);
      }
    }
  }

  @Test
  void keepsItsFilesPrivate() throws IOException {
    Path folder = temp.resolve("data");
    Path files = folder.resolve(Store.FILES);
    Store.open(folder, settings()).close();
    assertEquals("rwx------", rights(folder));
    assertEquals("rwx------", rights(files));

    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxr-x"));
    Files.setPosixFilePermissions(files, PosixFilePermissions.fromString("rwxrwxr-x"));
    Store.open(folder, settings()).close();
    assertEquals("rwxrwxr-x", rights(folder));
    assertEquals("rwx------", rights(files));
  }

  private static String rights(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  void refusesAFileInPlaceOfAFolder() throws IOException {
    Path file = Files.writeString(temp.resolve("file"), "not a folder");
    StoreException refusal = assertThrows(StoreException.class, () -> Store.open(file, settings()));
    assertTrue(refusal.getMessage().contains("cannot be written"), refusal.getMessage());
  }

  @Test
  void remembersItsPeerAndRefusesOthers() {
    PeerId a = new PeerId("a");
    try (Store store = Store.open(temp, settings())) {
      PeerIdentity identity = new PeerIdentity(store);
      assertEquals(a, identity.peerId(() -> a));
      identity.putMeta("promise", utf8("x"));
    }
    try (Store store = Store.open(temp, settings())) {
      PeerIdentity identity = new PeerIdentity(store);
      assertEquals(a, identity.peerId(() -> new PeerId("b")));
      identity.claim(a);
      assertEquals("x", StoreFixtures.text(identity.meta("promise").orElseThrow()));
      assertTrue(identity.meta("other").isEmpty());
      StoreException refusal =
          assertThrows(StoreException.class, () -> identity.claim(new PeerId("b")));
      assertTrue(refusal.getMessage().contains("belongs to peer 'a'"), refusal.getMessage());
    }
  }

  @Test
  void doesNotReopenAStoreWithAFailedWrite() {
    AtomicBoolean broken = new AtomicBoolean();
    OpenStores.Lease lease =
        OpenStores.acquire(
            temp,
            settings(),
            real ->
                (batches, sync) -> {
                  if (broken.get()) {
                    throw new RocksDBException("fdatasync: Input/output error");
                  }
                  real.write(batches, sync);
                },
            Migrator.installed(),
            () -> OpenStores.UserState.RUNNING);
    broken.set(true);
    assertThrows(StoreException.class, () -> write(lease.store(), 1));
    lease.close();
    StoreException refusal =
        assertThrows(
            StoreException.class, () -> OpenStores.acquire(temp, settings(), Migrator.installed()));
    assertTrue(refusal.getMessage().contains("until this process is restarted"));
  }

  @Test
  void namesADamagedRecord() {
    try (Store store = Store.open(temp, settings())) {
      byte[] record = Records.seal(1, utf8("payload"));
      record[7] ^= 1;
      StoreException refusal =
          assertThrows(
              StoreException.class,
              () -> Records.open(record, 1, store, Keyspace.EVENTS, new byte[] {(byte) 0xAB}));
      assertTrue(refusal.getMessage().contains("EVENTS, key ab"), refusal.getMessage());
      assertTrue(refusal.getMessage().contains(temp.toString()), refusal.getMessage());
    }
  }
}
