# The native library that the Antithesis SDKs load from /usr/lib/libvoidstar.so, for x86-64 Linux. It calls only the
# kernel, so it works with glibc and musl. The ELF structures are spelled out, because the output of a linker would depend
# on its version. To regenerate the bytes in library.ts:
#
#     as library.s -o library && objcopy -O binary -j .text library && xxd -p -c 44 library

        .intel_syntax noprefix
        .set SYS_OPEN, 2
        .set SYS_CLOSE, 3
        .set SYS_MMAP, 9
        .set SYS_WRITEV, 20
        .set SYS_GETRANDOM, 318
        .set PAGE, 0x1000

        .macro segment type, flags, from, to, shift, align
        .long \type, \flags
        .quad \from - base, \from - base + \shift, 0, \to - \from, \to - \from, \align
        .endm

        .macro each_export action
        .irp name, fuzz_json_data, fuzz_flush, fuzz_get_random, init_coverage_module, notify_coverage, notify_coverage_v2, coverage_lease_generation_addr, instrumentation_max_abi_version, instrumentation_request_abi_version, __sanitizer_cov_trace_pc_guard_init, __sanitizer_cov_trace_pc_guard_internal, __sanitizer_cov_trace_pc_guard, __sanitizer_cov_pcs_init
        \action \name
        .endr
        .endm

        .macro symbol name
        .long name_\name - names
        .byte 0x12, 0                           # STB_GLOBAL, STT_FUNC
        .short 1
        .quad \name - base, 0
        .endm

        .macro chain name
        .long index - 1
        .set index, index + 1
        .endm

        .macro symbol_name name
name_\name: .asciz "\name"
        .endm

base:   .ascii "\177ELF"
        .byte 2, 1, 1                           # 64 bits, little-endian, version 1
        .zero 9
        .short 3, 62                            # ET_DYN, EM_X86_64
        .long 1
        .quad 0, segments - base, 0
        .long 0
        .short 64, 56, 4, 64, 0, 0

# The writable data is mapped one page above its place in the file.
segments:
        segment 1, 5, base, data, 0, PAGE       # PT_LOAD, readable and executable
        segment 1, 6, data, end, PAGE, PAGE     # PT_LOAD, readable and writable
        segment 2, 6, data, getenv, PAGE, 8     # PT_DYNAMIC
        segment 0x6474e551, 6, base, base, 0, 16 # PT_GNU_STACK, without which the stack would become executable

symbols:
        .zero 24
        .long name_getenv - names
        .byte 0x22, 0                           # STB_WEAK, STT_FUNC
        .zero 18
        each_export symbol
relocation:
        .quad getenv - base + PAGE, 1 << 32 | 6, 0 # R_X86_64_GLOB_DAT

# The table has one bucket, whose chain leads from the last symbol to the first.
hash:   .long 1, (relocation - symbols) / 24, (relocation - symbols) / 24 - 1, 0, 0
        .set index, 2
        each_export chain

names:  .byte 0
        symbol_name getenv
        each_export symbol_name
messages_path:
        .asciz "/.hermes/library.jsonl"
stream_path:
        .asciz "/.hermes/random"
stream_variable:
        .asciz "HERMES_RANDOM"
newline:
        .ascii "\n"

# Appends a message and a newline with a single write, so that concurrent processes do not mix their messages and a kill
# loses none. The file is opened each time, because a daemon may close descriptors that it does not know.
fuzz_json_data:
        push 1
        lea rax, [rip + newline]
        push rax
        push rsi
        push rdi
        lea rdi, [rip + messages_path]
        mov esi, 02002001                       # O_WRONLY | O_APPEND | O_CLOEXEC
        mov eax, SYS_OPEN
        syscall
        mov r8, rax
        mov edi, 2                              # If the file cannot be opened, the message goes to stderr.
        test eax, eax
        cmovns edi, eax
        mov rsi, rsp
        mov edx, 2
        mov eax, SYS_WRITEV
        syscall
        mov rdi, r8
        mov eax, SYS_CLOSE
        syscall
        add rsp, 32
        ret

# Returns the next number of SplitMix64. Its state is a file that all processes of a command or service map, so that
# children and restarted processes never repeat a number. Without that file, the kernel supplies the number.
fuzz_get_random:
        mov rcx, [rip + state + PAGE]
        test rcx, rcx
        jnz 2f
        push rax                                # This aligns the stack for the call.
        mov rax, [rip + getenv + PAGE]
        test rax, rax
        jz 1f
        lea rdi, [rip + stream_variable]
        call rax
1:      pop rcx
        lea rdi, [rip + stream_path]
        test rax, rax
        cmovnz rdi, rax
        mov esi, 02000002                       # O_RDWR | O_CLOEXEC
        mov eax, SYS_OPEN
        syscall
        mov r8, rax
        xor edi, edi
        mov esi, 8
        mov edx, 3                              # PROT_READ | PROT_WRITE
        mov r10d, 1                             # MAP_SHARED
        xor r9d, r9d
        mov eax, SYS_MMAP
        syscall
        mov rdx, rax
        mov rdi, r8
        mov eax, SYS_CLOSE
        syscall
        mov rcx, rdx
        test rcx, rcx
        js 3f
        mov [rip + state + PAGE], rcx
2:      movabs rdx, 0x9e3779b97f4a7c15
        mov rax, rdx
        lock xadd [rcx], rax
        add rax, rdx
        mov rdx, rax
        shr rdx, 30
        xor rax, rdx
        movabs rdx, 0xbf58476d1ce4e5b9
        imul rax, rdx
        mov rdx, rax
        shr rdx, 27
        xor rax, rdx
        movabs rdx, 0x94d049bb133111eb
        imul rax, rdx
        mov rdx, rax
        shr rdx, 31
        xor rax, rdx
        ret
3:      push rax
        mov rdi, rsp
        xor edx, edx
        mov eax, SYS_GETRANDOM
        syscall
        pop rax
        ret

# Coverage is not recorded. These results tell the instrumentation to report each edge as rarely as it can.
notify_coverage_v2:
        movabs rax, (1 << 40) - 1
        ret
coverage_lease_generation_addr:
        lea rax, [rip + generation + PAGE]
        ret
instrumentation_max_abi_version:
instrumentation_request_abi_version:
        mov eax, 2
        ret
fuzz_flush:
init_coverage_module:
notify_coverage:
__sanitizer_cov_trace_pc_guard_init:
__sanitizer_cov_trace_pc_guard_internal:
__sanitizer_cov_trace_pc_guard:
__sanitizer_cov_pcs_init:
        xor eax, eax
        ret

        .balign 8, 0
data:   .quad 4, hash - base                    # DT_HASH
        .quad 5, names - base                   # DT_STRTAB
        .quad 10, messages_path - names         # DT_STRSZ
        .quad 6, symbols - base                 # DT_SYMTAB
        .quad 11, 24                            # DT_SYMENT
        .quad 7, relocation - base              # DT_RELA
        .quad 8, 24                             # DT_RELASZ
        .quad 9, 24                             # DT_RELAENT
        .quad 0, 0
getenv: .quad 0
state:  .quad 0
generation:
        .quad 0
end:
