package dev.mesh.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.operations.RestoreCommand;
import dev.mesh.failures.Failures;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The folders a, b and c of three killed peers of format 2. The script {@code make-sample} beside
 * the archive says how they were written.
 */
public record Sample(Path root) {

  /** The outcome of a command. */
  record Run(int exitCode, String out, String err) {}

  /** A change of a folder's database, whose column families are given by name. */
  @FunctionalInterface
  interface Edit {
    void apply(RocksDB db, Map<String, ColumnFamilyHandle> families) throws RocksDBException;
  }

  public static Sample unpack(Path root) throws IOException {
    try (ZipInputStream zip =
        new ZipInputStream(Sample.class.getResourceAsStream("format-2.zip"))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (!entry.isDirectory()) {
          Path file = root.resolve(entry.getName());
          Files.createDirectories(file.getParent());
          Files.copy(zip, file);
        }
      }
    }
    return new Sample(root);
  }

  public Path folder(String peer) {
    return root.resolve(peer);
  }

  /** Runs {@code mesh migrate} or {@code mesh restore}. */
  static Run mesh(Object... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    String[] texts = Arrays.stream(arguments).map(String::valueOf).toArray(String[]::new);
    int exitCode =
        new CommandLine(CommandSpec.create())
            .addSubcommand(new MigrateCommand())
            .addSubcommand(new RestoreCommand())
            .setOut(new PrintWriter(out, true))
            .setErr(new PrintWriter(err, true))
            .setExecutionExceptionHandler((failure, command, parsed) -> {
              command.getErr().println(Failures.describe(failure));
              return ExitCode.of(failure);
            })
            .execute(texts);
    return new Run(exitCode, out.toString(), err.toString());
  }

  /** Returns a checksum of each file. */
  Map<Path, Integer> fingerprint() throws IOException {
    Map<Path, Integer> files = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        files.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return files;
  }

  /** Changes a peer's database directly, because no store of today opens it for writing. */
  void edit(String peer, Edit edit) throws RocksDBException {
    RocksDB.loadLibrary();
    String path = folder(peer).resolve("db").toString();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (Options any = new Options();
        DBOptions options = new DBOptions()) {
      List<ColumnFamilyDescriptor> descriptors =
          RocksDB.listColumnFamilies(any, path).stream().map(ColumnFamilyDescriptor::new).toList();
      try (RocksDB db = RocksDB.open(options, path, descriptors, handles)) {
        Map<String, ColumnFamilyHandle> families = new TreeMap<>();
        for (ColumnFamilyHandle handle : handles) {
          families.put(new String(handle.getName(), UTF_8), handle);
        }
        edit.apply(db, families);
      }
    }
  }
}
