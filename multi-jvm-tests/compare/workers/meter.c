/* Counts the bytes that CPython's allocators hand out. Python itself reports only the bytes that are still in use. */
#include <stddef.h>

/* The documented PyMemAllocatorEx, declared here so that Python's headers are not needed. */
typedef struct {
  void *context;
  void *(*malloc)(void *, size_t);
  void *(*calloc)(void *, size_t, size_t);
  void *(*realloc)(void *, void *, size_t);
  void (*free)(void *, void *);
} Allocator;
enum { DOMAIN_MEM = 1, DOMAIN_OBJ = 2 };
void PyMem_GetAllocator(int domain, Allocator *allocator);
void PyMem_SetAllocator(int domain, Allocator *allocator);

size_t allocated; /* the GIL guards it */

static void *count_malloc(void *context, size_t size) {
  Allocator *next = context;
  allocated += size;
  return next->malloc(next->context, size);
}

static void *count_calloc(void *context, size_t count, size_t size) {
  Allocator *next = context;
  allocated += count * size;
  return next->calloc(next->context, count, size);
}

static void *count_realloc(void *context, void *block, size_t size) {
  Allocator *next = context;
  allocated += size;
  return next->realloc(next->context, block, size);
}

static void forward_free(void *context, void *block) {
  Allocator *next = context;
  next->free(next->context, block);
}

void install(void) {
  static Allocator originals[DOMAIN_OBJ + 1];
  for (int domain = DOMAIN_MEM; domain <= DOMAIN_OBJ; domain++) {
    PyMem_GetAllocator(domain, &originals[domain]);
    Allocator counting = {&originals[domain], count_malloc, count_calloc, count_realloc, forward_free};
    PyMem_SetAllocator(domain, &counting);
  }
}
