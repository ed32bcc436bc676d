package dev.mesh.persistence.local;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;

/**
 * A serialized value with everything needed to deserialize it: its serializer's id, the manifest
 * and the bytes.
 */
final class SerializedValue {
  private final int serializer;
  private final byte[] manifest;
  private final byte[] bytes;

  private SerializedValue(int serializer, byte[] manifest, byte[] bytes) {
    this.serializer = serializer;
    this.manifest = manifest;
    this.bytes = bytes;
  }

  /** Serializes a value. Throws what its serializer throws. */
  static SerializedValue of(Serialization serialization, Object value) {
    Serializer serializer = serialization.findSerializerFor(value);
    byte[] bytes = serialization.serialize(value).get(); // actor refs get this system's address
    byte[] manifest = Serializers.manifestFor(serializer, value).getBytes(StandardCharsets.UTF_8);
    return new SerializedValue(serializer.identifier(), manifest, bytes);
  }

  int size() {
    return 3 * Integer.BYTES + manifest.length + bytes.length;
  }

  void writeTo(ByteBuffer target) {
    target.putInt(serializer);
    target.putInt(manifest.length).put(manifest);
    target.putInt(bytes.length).put(bytes);
  }

  /** Reads what {@link #writeTo} wrote. Throws what the serializer throws. */
  static Object read(Serialization serialization, ByteBuffer source) {
    int serializer = source.getInt();
    String manifest = new String(array(source), StandardCharsets.UTF_8);
    return serialization.deserialize(array(source), serializer, manifest).get();
  }

  private static byte[] array(ByteBuffer source) {
    byte[] array = new byte[source.getInt()];
    source.get(array);
    return array;
  }
}
