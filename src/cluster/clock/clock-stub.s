# Replacements for the vDSO's clock functions. They read the true time with a system call and add the configured error.
# After a change, update CODE and ENTRY_POINTS in clock-stub.ts from the output of:
#   as clock-stub.s -o stub.o && objcopy -O binary stub.o stub.bin && nm stub.o && od -An -v -tx1 stub.bin
.intel_syntax noprefix

# The layout of the table that follows the code. clock-stub.ts describes the fields.
.set SEQUENCE, 0
.set RECORD, 8
.set WALL, 16
.set MONOTONIC, 72
.set CLOCK_OFFSET, 0
.set SINCE, 8
.set RATE, 16
.set PERIOD, 24
.set STROBE, 32
.set BASELINE, 40

.set WALL_IDS, 0x921              # REALTIME, REALTIME_COARSE, REALTIME_ALARM and TAI
.set MONOTONIC_IDS, 0x2d2         # MONOTONIC, MONOTONIC_RAW, MONOTONIC_COARSE, BOOTTIME and BOOTTIME_ALARM

clock_gettime:                    # (clockid_t rdi, struct timespec *rsi)
  mov r10, [rip + table + SEQUENCE]
  mov eax, 228
  syscall
  test eax, eax
  jnz 4f
  cmp edi, 11
  ja 4f
  test r10b, 1                    # The sequence number is odd while the table is being updated.
  jnz clock_gettime
  mov r11, [rip + table + RECORD]
  lea r8, [rip + table + WALL]
  mov ecx, WALL_IDS
  bt ecx, edi
  jc 1f
  add r11, 4
  add r8, MONOTONIC - WALL
  mov ecx, MONOTONIC_IDS
  bt ecx, edi
  jnc 4f
1:imul r9, [rsi], 1000000000      # r9 holds the true time, and rcx will hold the error.
  add r9, [rsi + 8]
  mov rax, r9
  sub rax, [r8 + SINCE]
  imul qword ptr [r8 + RATE]
  shrd rax, rdx, 32
  add rax, [r8 + CLOCK_OFFSET]
  mov rcx, rax
  mov rax, r9
  xor edx, edx
  div qword ptr [r8 + PERIOD]
  test al, 1
  jz 2f
  add rcx, [r8 + STROBE]
2:add r9, rcx
  sub rcx, [r8 + BASELINE]
  cmp r10, [rip + table + SEQUENCE]
  jne clock_gettime
  mov rax, rcx                    # The largest absolute error is recorded, in units of 2^16 ns.
  neg rax
  cmovs rax, rcx
  shr rax, 16
  cmp eax, [r11]
  jbe 3f
  mov [r11], eax
3:mov rax, r9
  xor edx, edx
  mov ecx, 1000000000
  div rcx
  mov [rsi], rax
  mov [rsi + 8], rdx
  xor eax, eax
4:ret

gettimeofday:                     # (struct timeval *rdi, struct timezone *rsi)
  test rsi, rsi
  jz 1f
  mov eax, 96                     # The kernel fills in the time zone.
  syscall
1:test rdi, rdi
  jz 2f
  mov rsi, rdi
  xor edi, edi
  call clock_gettime
  mov rax, [rsi + 8]
  xor edx, edx
  mov ecx, 1000
  div rcx
  mov [rsi + 8], rax
2:xor eax, eax
  ret

time:                             # (time_t *rdi)
  push rdi
  sub rsp, 16
  mov rsi, rsp
  xor edi, edi
  call clock_gettime
  pop rax
  pop rcx
  pop rdi
  test rdi, rdi
  jz 1f
  mov [rdi], rax
1:ret

.balign 8, 0xcc
table:
