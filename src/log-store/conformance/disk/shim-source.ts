/**
 * A library that is preloaded into a child process. It records how the store's directory changes,
 * and injects faults. `trace.ts` describes the records.
 *
 * Before each intercepted call the library compares the directory with its last known state. So it
 * also records changes whose calls it does not intercept, such as a new file or a write through a
 * memory map.
 *
 * The process controls the library by writing to the trace file:
 * - `watch PATH` begins to record that directory;
 * - `fault KIND LABEL` injects one fault of that kind, and then creates the file `TRACE.hit`.
 *   Repeating the command with the same kind and label moves the fault to a later system call, up
 *   to the third call of each function on each file. `heal` ends the fault;
 * - any other text is recorded as a mark.
 */
export const SOURCE: string = String.raw`
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name) ({                                                                    \
  static __typeof__(&name) real;                                                         \
  real ? real : (real = (__typeof__(&name))dlsym(RTLD_NEXT, #name));                     \
})

/* The owner file of Holdfast's store lock is ignored: a timer updates it, and it holds no data. */
#define OWNER_TEXT " has the store beside this file open\n"

/* A tracked file. Its descriptor stays open, so that no other file can reuse the inode. */
struct file {
  struct file *next;
  ino_t inode;
  int id, fd, is_owner_file;
  char *bytes; /* The last known content, or the listing of a directory. */
  size_t size;
  struct timespec changed;
};

/* Counts the calls of one function on files with similar names. */
struct call_kind {
  struct call_kind *next;
  char *key;
  int calls, faults;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static __thread int inside; /* Set during the library's own calls, which are not recorded. */
static char trace_path[PATH_MAX], root[PATH_MAX], fault[16], label[32];
static int trace, file_count, sync_count, last_ended_sync, is_armed, writes_to_fail;
static struct file *files;
static struct call_kind *call_kinds;

__attribute__((constructor)) static void start(void) {
  snprintf(trace_path, sizeof trace_path, "%s", getenv("HOLDFAST_SHIM_TRACE"));
  trace = open(trace_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  unsetenv("LD_PRELOAD"); /* A second process would number the files differently. */
}

static void enter(void) {
  pthread_mutex_lock(&mutex);
  inside = 1;
}

static void leave(void) {
  inside = 0;
  pthread_mutex_unlock(&mutex);
}

static void emit(const char *type, int id, size_t a, size_t b, const void *bytes, size_t n) {
  char head[128];
  size_t length = snprintf(head, sizeof head, "%s %d %zu %zu %zu\n", type, id, a, b, n);
  struct iovec parts[] = {{head, length}, {(void *)bytes, n}};
  if (writev(trace, parts, 2) != (ssize_t)(length + n)) abort();
}

static int is_ours(const char *path) {
  size_t length = strlen(root);
  return length && !strncmp(path, root, length) && (path[length] == '/' || !path[length]);
}

static const char *relative(const char *path) {
  return path[strlen(root)] ? path + strlen(root) + 1 : ".";
}

static void path_of(int fd, char *path) {
  char link[64];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, PATH_MAX - 1);
  path[length > 0 ? length : 0] = 0;
}

static void record_link(struct file *f) {
  char target[PATH_MAX] = "";
  if (readlinkat(f->fd, "", target, sizeof target - 1) < 0) return;
  const char *text = is_ours(target) ? relative(target) : target;
  emit("symlink", f->id, is_ours(target), 0, text, strlen(text));
}

/* Finds or starts tracking a file, given the status of its path. A new file refreshes status. */
static struct file *file_at(const char *path, struct stat *status) {
  for (struct file *f = files; f; f = f->next)
    if (f->inode == status->st_ino) return f;
  int mode = S_ISLNK(status->st_mode) ? O_PATH | O_NOFOLLOW : O_RDONLY | O_NONBLOCK;
  int fd = open(path, mode | O_CLOEXEC);
  if (fd < 0 || fstat(fd, status)) return NULL;
  struct file *f = (struct file *)calloc(1, sizeof *f);
  *f = (struct file){.next = files, .inode = status->st_ino, .id = ++file_count, .fd = fd};
  if (S_ISLNK(status->st_mode)) record_link(f);
  return files = f;
}

static struct file *file_of(int fd) {
  char link[64];
  struct stat status;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  return fstat(fd, &status) ? NULL : file_at(link, &status);
}

static void resize(struct file *f) {
  struct stat status;
  if (fstat(f->fd, &status)) abort();
  size_t size = status.st_size;
  f->bytes = (char *)realloc(f->bytes, size + 1);
  if (size > f->size) memset(f->bytes + f->size, 0, size - f->size);
  f->size = size;
  f->changed = status.st_mtim;
}

/* Records how the file differs from its last known content, from the offset start onwards. */
static void compare(struct file *f, const char *type, size_t start) {
  static char part[65536];
  size_t before = f->size, from = 0, to = 0;
  resize(f);
  ssize_t n;
  for (size_t at = start < before ? start : before; at < f->size; at += n) {
    n = pread(f->fd, part, f->size - at < sizeof part ? f->size - at : sizeof part, at);
    if (n <= 0) break;
    if (!memcmp(part, f->bytes + at, n)) continue;
    ssize_t first = 0, end = n;
    while (part[first] == f->bytes[at + first]) first++;
    while (part[end - 1] == f->bytes[at + end - 1]) end--;
    if (!to) from = at + first;
    to = at + end;
    memcpy(f->bytes + at, part, n);
  }
  if (to || f->size != before) emit(type, f->id, f->size, from, f->bytes + from, to - from);
}

/* A write through a memory map may not change size or time, so only a thorough scan finds it. */
static void scan(const char *path, int is_thorough) {
  struct stat status;
  struct dirent **items;
  struct file *directory = stat(path, &status) ? NULL : file_at(path, &status);
  int count = directory ? scandir(path, &items, NULL, alphasort) : -1;
  if (count < 0) return;
  char *listing = (char *)malloc(count * (NAME_MAX + 16) + 1), child[PATH_MAX];
  size_t size = 0;
  for (int i = 0; i < count; free(items[i++])) {
    const char *name = items[i]->d_name;
    snprintf(child, sizeof child, "%s/%s", path, name);
    if (!strcmp(name, ".") || !strcmp(name, "..") || lstat(child, &status)) continue;
    int is_directory = S_ISDIR(status.st_mode), is_link = S_ISLNK(status.st_mode);
    if (!is_directory && !is_link && !S_ISREG(status.st_mode)) continue;
    struct file *f = file_at(child, &status);
    if (!f || f->is_owner_file) continue;
    size += sprintf(listing + size, "%d %c %s/", f->id, is_directory ? 'd' : 'f', name);
    if (is_link) continue;
    if (is_directory) scan(child, is_thorough);
    else if (is_thorough || (size_t)status.st_size != f->size ||
             memcmp(&status.st_mtim, &f->changed, sizeof f->changed)) compare(f, "unseen", 0);
  }
  free(items);
  if (size != directory->size || (size && memcmp(listing, directory->bytes, size)))
    emit("list", directory->id, 0, 0, listing, size);
  free(directory->bytes);
  directory->bytes = listing;
  directory->size = size;
}

static void control(const char *bytes, size_t n) {
  char text[PATH_MAX];
  snprintf(text, sizeof text, "%.*s", (int)n, bytes);
  enter();
  if (!strncmp(text, "watch ", 6)) {
    strcpy(root, text + 6);
    files = NULL;
    file_count = 0;
    emit("watch", 0, 0, 0, "", 0);
    scan(root, 1);
  } else if (sscanf(text, "fault %15s %31s", fault, label) == 2) {
    is_armed = 1;
    for (struct call_kind *k = call_kinds; k; k = k->next) k->calls = 0;
  } else if (!strcmp(text, "heal")) {
    is_armed = writes_to_fail = 0;
  } else {
    /* No crash is simulated at the mark that starts a store call, so a quick scan is enough. */
    scan(root, !strstr(text, "\"begun\""));
    emit("mark", 0, 0, 0, text, strlen(text));
  }
  leave();
}

/*
 * Delays the call of another thread until the main thread is idle. A store that does not wait for
 * the call has acknowledged by then, however busy the machine is.
 */
static void let_main_thread_run(int microseconds) {
  char path[64], text[512];
  if (REAL(syscall)(SYS_gettid) == getpid()) return;
  snprintf(path, sizeof path, "/proc/self/task/%d/stat", getpid());
  for (int round = 0; round < 1000; round++) {
    usleep(round ? 500 : microseconds);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t length = read(fd, text, sizeof text - 1);
    close(fd);
    text[length > 0 ? length : 0] = 0;
    const char *end = strrchr(text, ')');
    if (!end || end[2] == 'S') return;
  }
}

/*
 * Returns whether this call gets the fault. The first three calls of each kind get it once each,
 * one per fault command. File names that differ only in hex digits count as the same kind.
 */
static int is_due(const char *name, const char *path) {
  char key[PATH_MAX + 128], *end = key + sprintf(key, "%s %s %s ", fault, label, name);
  for (; *path; path++)
    if (!strchr("0123456789abcdef", *path)) *end++ = *path;
  *end = 0;
  struct call_kind *k = call_kinds;
  while (k && strcmp(k->key, key)) k = k->next;
  if (!k) {
    k = (struct call_kind *)malloc(sizeof *k);
    *k = (struct call_kind){.next = call_kinds, .key = strdup(key)};
    call_kinds = k;
  }
  if (++k->calls <= k->faults || k->faults == 3) return 0;
  return ++k->faults;
}

enum effect { WRITE, OTHER };
enum { CUT_SHORT = -1 };

/* Records the call. Returns 0 to execute it, CUT_SHORT, or the errno that it must fail with. */
static int begin_call(const char *name, struct file *f, const char *path, enum effect effect) {
  char text[PATH_MAX + 64];
  scan(root, 0);
  int length = snprintf(text, sizeof text, "%s %s", name, relative(path));
  emit("call", f ? f->id : 0, 0, 0, text, length);
  if (effect == WRITE && writes_to_fail > 0) {
    writes_to_fail--;
    return ENOSPC;
  }
  int is_error = !strcmp(fault, "error");
  if (!is_armed || !(is_error || effect == WRITE) || !is_due(name, relative(path))) return 0;
  is_armed = 0;
  emit("fault", 0, 0, 0, fault, strlen(fault));
  snprintf(text, sizeof text, "%s.hit", trace_path);
  close(open(text, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (is_error) return EIO;
  /* Node.js continues a short write by itself, and returns it only if that attempt fails. */
  writes_to_fail = strcmp(fault, "short") ? INT_MAX : 1;
  return strcmp(fault, "full") ? CUT_SHORT : ENOSPC;
}

/* Takes the mutex and returns the file if the call has to be recorded. */
static struct file *enter_file(int fd, char *path, int microseconds) {
  if (inside) return NULL;
  path_of(fd, path);
  if (!is_ours(path)) return NULL;
  if (microseconds) let_main_thread_run(microseconds);
  enter();
  struct file *f = file_of(fd);
  if (f && !f->is_owner_file) return f;
  leave();
  return NULL;
}

static ssize_t write_half(int fd, const struct iovec *parts, int count, off64_t at) {
  size_t size = 0;
  for (int i = 0; i < count; i++) size += parts[i].iov_len;
  char *bytes = (char *)malloc(size + 1), *end = bytes;
  for (int i = 0; i < count; i++) end = (char *)mempcpy(end, parts[i].iov_base, parts[i].iov_len);
  size -= size / 2;
  ssize_t result = at < 0 ? write(fd, bytes, size) : pwrite64(fd, bytes, size, at);
  free(bytes);
  return result;
}

static ssize_t write_whole(int fd, const struct iovec *parts, int count, off64_t at) {
  return at < 0 ? REAL(writev)(fd, parts, count) : REAL(pwritev64)(fd, parts, count, at);
}

static ssize_t on_write(const char *name, int fd, const struct iovec *parts, int count,
                        off64_t at) {
  char path[PATH_MAX] = "";
  int flags = fcntl(fd, F_GETFL);
  struct file *f = count > 0 ? enter_file(fd, path, flags & O_DSYNC ? 3000 : 300) : NULL;
  if (!f && *path && !strcmp(path, trace_path)) {
    control((const char *)parts->iov_base, parts->iov_len);
    return parts->iov_len;
  }
  if (!f) return write_whole(fd, parts, count, at);
  size_t head = parts->iov_len < 64 ? parts->iov_len : 64;
  f->is_owner_file = !!memmem(parts->iov_base, head, OWNER_TEXT, strlen(OWNER_TEXT));
  int error = f->is_owner_file ? 0 : begin_call(name, f, path, WRITE);
  ssize_t n = error > 0 ? -1 : (error ? write_half : write_whole)(fd, parts, count, at);
  if (error <= 0) error = errno;
  if (n > 0 && !f->is_owner_file) {
    resize(f);
    if (flags & O_APPEND) at = f->size - n;
    else if (at < 0) at = lseek64(fd, 0, SEEK_CUR) - n;
    if (at + n <= (off64_t)f->size && pread64(f->fd, f->bytes + at, n, at) == n)
      emit(flags & O_DSYNC ? "dsync" : "data", f->id, f->size, at, f->bytes + at, n);
  }
  leave();
  errno = error;
  return n;
}

#define ON_WRITE(name, parameters, at)                                                   \
  ssize_t name parameters {                                                              \
    struct iovec part = {(void *)b, n};                                                  \
    return on_write(#name, fd, &part, 1, at);                                            \
  }
#define ON_WRITEV(name, parameters, at)                                                  \
  ssize_t name parameters { return on_write(#name, fd, v, n, at); }

ON_WRITE(write, (int fd, const void *b, size_t n), -1)
ON_WRITE(pwrite, (int fd, const void *b, size_t n, off_t o), o)
ON_WRITE(pwrite64, (int fd, const void *b, size_t n, off64_t o), o)
ON_WRITEV(writev, (int fd, const struct iovec *v, int n), -1)
ON_WRITEV(pwritev, (int fd, const struct iovec *v, int n, off_t o), o)
ON_WRITEV(pwritev64, (int fd, const struct iovec *v, int n, off64_t o), o)

static int has_later_sync(int number, const int *counter) {
  return __atomic_load_n(counter, __ATOMIC_RELAXED) > number;
}

/*
 * Overlapping syncs end in reverse order. A store that waits only for the later one has then gone
 * on before the earlier one ends.
 */
static void let_later_sync_end(int number) {
  if (!has_later_sync(number, &sync_count)) return;
  for (int round = 0; round < 1000 && !has_later_sync(number, &last_ended_sync); round++)
    usleep(500);
  let_main_thread_run(3000);
}

/* A sync covers the writes before its start. It is recorded, and need not reach the real disk. */
static int on_sync(const char *name, int fd, int (*real)(int)) {
  char path[PATH_MAX];
  struct stat status;
  struct file *f = enter_file(fd, path, 0);
  if (!f) return real(fd);
  if (!fstat(fd, &status) && S_ISREG(status.st_mode)) compare(f, "unseen", 0);
  int error = begin_call(name, f, path, OTHER), number = ++sync_count;
  emit(error ? "sync-failed" : "sync", f->id, number, 0, "", 0);
  if (error) last_ended_sync = number;
  leave();
  if (error) return errno = error, -1;
  let_main_thread_run(3000);
  let_later_sync_end(number);
  enter();
  emit("synced", f->id, number, 0, "", 0);
  if (number > last_ended_sync) last_ended_sync = number;
  leave();
  return 0;
}

int fsync(int fd) { return on_sync("fsync", fd, REAL(fsync)); }
int fdatasync(int fd) { return on_sync("fdatasync", fd, REAL(fdatasync)); }

/* Returns the offset before which the call changes nothing. A stream that reads may seek back. */
static size_t start_of(const char *name, int fd) {
  if (!strcmp(name, "copy_file_range") || (fcntl(fd, F_GETFL) & O_ACCMODE) != O_WRONLY) return 0;
  return lseek64(fd, 0, SEEK_CUR);
}

/* The effect of these calls is found by comparing the file with its last known content. */
#define CHANGE(type, name, call, fd, effect, failed)                                     \
  char path[PATH_MAX];                                                                   \
  struct file *f = enter_file(fd, path, 300);                                            \
  if (!f) return call;                                                                   \
  int error = begin_call(name, f, path, effect);                                         \
  size_t start = start_of(name, fd);                                                     \
  type result = error ? failed : call;                                                   \
  error = error == CUT_SHORT ? ENOSPC : error ? error : errno;                           \
  compare(f, "data", start);                                                             \
  leave();                                                                               \
  errno = error;                                                                         \
  return result;
#define ON_FILE(type, name, parameters, arguments, fd, effect, failed)                   \
  type name parameters { CHANGE(type, #name, REAL(name) arguments, fd, effect, failed) }

ON_FILE(int, ftruncate, (int fd, off_t n), (fd, n), fd, OTHER, -1)
ON_FILE(int, ftruncate64, (int fd, off64_t n), (fd, n), fd, OTHER, -1)
ON_FILE(ssize_t, sendfile64, (int fd, int in, off64_t *o, size_t n), (fd, in, o, n), fd, WRITE, -1)

/* Buffered streams write inside the C library: in fflush, in fclose, and in a large fwrite. */
#undef fwrite_unlocked
#undef fflush_unlocked
#define WRITTEN (s && (fcntl(fileno(s), F_GETFL) & O_ACCMODE) != O_RDONLY ? fileno(s) : -1)
#define ON_FWRITE(name)                                                                  \
  ON_FILE(size_t, name, (const void *b, size_t size, size_t n, FILE *s), (b, size, n, s), \
          size * n >= 4096 ? WRITTEN : -1, WRITE, 0)
ON_FWRITE(fwrite)
ON_FWRITE(fwrite_unlocked)
ON_FILE(int, fflush, (FILE *s), (s), WRITTEN, WRITE, EOF)
ON_FILE(int, fflush_unlocked, (FILE *s), (s), WRITTEN, WRITE, EOF)
ON_FILE(int, fclose, (FILE *s), (s), WRITTEN, WRITE, EOF)

/* Node.js copies files through syscall(), so that is intercepted too. */
long syscall(long number, ...) {
  long a[6];
  va_list list;
  va_start(list, number);
  for (int i = 0; i < 6; i++) a[i] = va_arg(list, long);
  va_end(list);
#define FORWARD REAL(syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5])
  if (number != SYS_copy_file_range) return FORWARD;
  CHANGE(long, "copy_file_range", FORWARD, (int)a[2], WRITE, -1)
}

#define ON_PATH(name, parameters, arguments, path)                                       \
  int name parameters {                                                                  \
    if (inside || !is_ours(path)) return REAL(name) arguments;                           \
    let_main_thread_run(300);                                                            \
    enter();                                                                             \
    int error = begin_call(#name, NULL, path, OTHER);                                    \
    int result = error ? -1 : REAL(name) arguments;                                      \
    if (!error) error = errno;                                                           \
    scan(root, 0);                                                                       \
    leave();                                                                             \
    errno = error;                                                                       \
    return result;                                                                       \
  }

ON_PATH(unlink, (const char *path), (path), path)
ON_PATH(rename, (const char *from, const char *to), (from, to), from)
ON_PATH(link, (const char *from, const char *to), (from, to), to)

/* fs.rm calls this. The C library's own would call unlink directly, past this library. */
int remove(const char *path) {
  int result = unlink(path);
  return result < 0 && errno == EISDIR ? rmdir(path) : result;
}
`;
