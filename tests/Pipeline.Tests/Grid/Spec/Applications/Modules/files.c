// Runs its arguments as commands on files, and prints what each returned. To build files.wasm:
// clang --target=wasm32-wasi --sysroot=/usr -Os -s -o files.wasm files.c
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <wasi/api.h>

static void print(FILE *file)
{
    for (int c; (c = getc(file)) != EOF;) putchar(c);
    putchar(' ');
}

static int put(const char *path, const char *mode, const char *text)
{
    FILE *file = fopen(path, mode);
    return !file || fputs(text, file) < 0 || fclose(file);
}

// Prints a random number and the time for each step up to the third, and saves each step. Given a step, it hangs there.
static int count(int hang)
{
    unsigned seed, drawn, step = 0;
    getentropy(&seed, sizeof seed);
    printf("seed %u\n", seed);
    FILE *saved = fopen("state", "r");
    if (saved) step = getc(saved) - '0', fclose(saved);
    for (; step < 3; step++) {
        struct timespec now;
        getentropy(&drawn, sizeof drawn);
        clock_gettime(CLOCK_REALTIME, &now);
        printf("step %u %u %ld\n", step, drawn, now.tv_nsec);
        fflush(stdout);
        if (step == hang) for (fputs("progress 0.5\n", stderr);;) sched_yield();
        char text[] = { '1' + step, 0 };
        if (step % 2 ? put("state.new", "w", text) || rename("state.new", "state") : put("state", "w", text)) return 1;
    }
    return 0;
}

static int run(const char *verb, const char *a, const char *b)
{
    __wasi_fd_t fd;
    struct stat facts;
    if (!strcmp(verb, "cat")) { FILE *file = fopen(a, "r"); return !file || (print(file), fclose(file)); }
    if (!strcmp(verb, "stdin")) return (a && !freopen(a, "r", stdin)) || (print(stdin), 0);
    if (!strcmp(verb, "put")) return put(a, "w", b);
    if (!strcmp(verb, "add")) return put(a, "a", b);
    if (!strcmp(verb, "at")) { FILE *file = fopen(a, "r+"); return !file || fseek(file, atol(b), SEEK_SET) || putc('!', file) < 0 || fclose(file); }
    if (!strcmp(verb, "size")) return stat(a, &facts) || printf("%lld ", facts.st_size) < 0;
    if (!strcmp(verb, "grow")) return truncate(a, atoll(b));
    if (!strcmp(verb, "hold")) return open(a, O_RDONLY) < 0;
    if (!strcmp(verb, "mkdir")) return mkdir(a, 0777);
    if (!strcmp(verb, "rmdir")) return rmdir(a);
    if (!strcmp(verb, "rm")) return unlink(a);
    if (!strcmp(verb, "mv")) return rename(a, b);
    if (!strcmp(verb, "symlink")) return symlink(a, b);
    if (!strcmp(verb, "link")) return link(a, b);
    if (!strcmp(verb, "count")) return count(atoi(a));
    // Without the C library, which would make the path relative.
    if (!strcmp(verb, "raw")) return errno = __wasi_path_open(3, 1, a, b ? __WASI_OFLAGS_CREAT : 0, __WASI_RIGHTS_FD_READ, 0, 0, &fd);
    if (!strcmp(verb, "many")) {
        char name[20];
        for (int i = 0; snprintf(name, sizeof name, "%d", i); i++)
            if (a ? open(a, O_RDONLY) < 0 : mkdir(name, 0777)) return 1;
    }
    DIR *folder = opendir(a);
    for (struct dirent *entry; folder && (entry = readdir(folder));) printf("%s ", entry->d_name);
    return !folder || closedir(folder);
}

int main(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        char *verb = strtok(argv[i], " "), *a = strtok(0, " "), *b = strtok(0, " ");
        if (run(verb, a, b)) printf("errno %d\n", errno); else puts("ok");
    }
}
