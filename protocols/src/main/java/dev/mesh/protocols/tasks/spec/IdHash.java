package dev.mesh.protocols.tasks.spec;

/** Two independent 64-bit hashes of an id. They are stored: do not change them. */
public record IdHash(long high, long low) {
  public static IdHash of(String id) {
    long a = 0xcbf29ce484222325L;
    long b = 0x9e3779b97f4a7c15L;
    for (int i = 0; i < id.length(); i++) {
      char c = id.charAt(i);
      a = (a ^ c) * 0x100000001b3L;
      b = (b + c) * 0xbf58476d1ce4e5b9L;
      b ^= b >>> 29;
    }
    return new IdHash(a ^ (a >>> 32), b ^ (b >>> 32));
  }
}
