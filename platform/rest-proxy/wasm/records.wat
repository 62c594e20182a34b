;; Turns the base64 of produced records into Kafka's record format, and the bytes of consumed records into base64, sixteen characters at a time.
;; record-packer.ts, base64-writer.ts and binary-records.ts call this module. `npm run codegen` compiles it.
;;
;; The memory begins with the constants below. The callers use the rest of it: they put texts into it and take the results out. All positions are in this memory.
(module
  (memory (export "memory") 1 512)

  ;; The vectors that the loops need. V8 keeps them in registers only if they come from memory.
  (data (i32.const 0)
    "\0f\0f\0f\0f\0f\0f\0f\0f\0f\0f\0f\0f\0f\0f\0f\0f" ;; 0: the lower four bits of each byte
    "\10\10\01\02\04\08\04\08\10\10\10\10\10\10\10\10" ;; 16: flags for the upper four bits of a character
    "\15\11\11\11\11\11\11\11\11\11\13\1a\1b\1b\1b\1a" ;; 32: flags for its lower four bits. Only digits of base64 have no flag in both
    "\00\10\13\04\bf\bf\b9\b9\00\00\00\00\00\00\00\00" ;; 48: what to add to a character to get its six bits, by its upper four bits
    "////////////////" ;; 64
    "\c0\0f\c0\0f\c0\0f\c0\0f\c0\0f\c0\0f\c0\0f\c0\0f" ;; 80: the upper six of twelve bits
    "\00\10\01\00\00\10\01\00\00\10\01\00\00\10\01\00" ;; 96: factors that join two times twelve bits
    "\02\01\00\06\05\04\0a\09\08\0e\0d\0c\10\10\10\10" ;; 112: the order of decoded bytes
    "                " ;; 128
    "\22\22\22\22\22\22\22\22\22\22\22\22\22\22\22\22" ;; 144: quotation marks
    "\5c\5c\5c\5c\5c\5c\5c\5c\5c\5c\5c\5c\5c\5c\5c\5c" ;; 160: backslashes
    "\02\01\00\10\05\04\03\10\08\07\06\10\0b\0a\09\10" ;; 176: the order of bytes to encode
    "\00\3f\00\00\00\3f\00\00\00\3f\00\00\00\3f\00\00" ;; 192: the second digit
    "\00\00\3f\00\00\00\3f\00\00\00\3f\00\00\00\3f\00" ;; 208: the third digit
    "\00\00\00\3f\00\00\00\3f\00\00\00\3f\00\00\00\3f" ;; 224: the fourth digit
    "3333333333333333" ;; 240: 51
  )
  (data (i32.const 256)
    "\1a\1a\1a\1a\1a\1a\1a\1a\1a\1a\1a\1a\1a\1a\1a\1a" ;; 256: 26
    "\0d\0d\0d\0d\0d\0d\0d\0d\0d\0d\0d\0d\0d\0d\0d\0d" ;; 272: 13
    "\47\fc\fc\fc\fc\fc\fc\fc\fc\fc\fc\ed\f0\41\00\00" ;; 288: what to add to six bits to get their character, by its kind
  )
  ;; At 512: the six bits of each character, or 64 if it is no digit of base64. The callers fill this table, with the digits for URLs too.

  ;; What the last call of $pack has done: how many records it has written, and the position after them.
  (global $count (export "count") (mut i32) (i32.const 0))
  (global $written (export "written") (mut i32) (i32.const 0))
  ;; Where the text of the next record begins; 0 if the text after the last record is not the one between records.
  (global $next (export "next") (mut i32) (i32.const 0))

  ;; Returns the position of the first character from $at on that is a quotation mark, a backslash, or below the space. If there is none before $end, returns a
  ;; position from $end on.
  (func $endOfText (param $at i32) (param $end i32) (result i32)
    (local $text v128) (local $found i32) (local $spaces v128) (local $quotes v128) (local $backslashes v128)
    (local.set $spaces (v128.load (i32.const 128)))
    (local.set $quotes (v128.load (i32.const 144)))
    (local.set $backslashes (v128.load (i32.const 160)))
    (loop $more
      (if (i32.lt_u (local.get $at) (local.get $end)) (then
        (local.set $text (v128.load align=1 (local.get $at)))
        (local.set $found (i8x16.bitmask (v128.or
          (i8x16.lt_u (local.get $text) (local.get $spaces))
          (v128.or
            (i8x16.eq (local.get $text) (local.get $quotes))
            (i8x16.eq (local.get $text) (local.get $backslashes))))))
        (if (local.get $found) (then (return (i32.add (local.get $at) (i32.ctz (local.get $found))))))
        (local.set $at (i32.add (local.get $at) (i32.const 16)))
        (br $more))))
    (local.get $at))

  ;; Decodes the base64 text from $from to $end, which has no padding, to $to. Up to 16 bytes after the result are overwritten. Returns 1, or 0 if a character is
  ;; no digit of base64.
  (func $decode (param $from i32) (param $end i32) (param $to i32) (result i32)
    (local $text v128) (local $high v128) (local $bits v128)
    (local $nibble v128) (local $highFlags v128) (local $lowFlags v128) (local $offsets v128)
    (local $slashes v128) (local $upper v128) (local $factors v128) (local $order v128)
    (local $a i32) (local $b i32) (local $c i32) (local $d i32)
    (local.set $nibble (v128.load (i32.const 0)))
    (local.set $highFlags (v128.load (i32.const 16)))
    (local.set $lowFlags (v128.load (i32.const 32)))
    (local.set $offsets (v128.load (i32.const 48)))
    (local.set $slashes (v128.load (i32.const 64)))
    (local.set $upper (v128.load (i32.const 80)))
    (local.set $factors (v128.load (i32.const 96)))
    (local.set $order (v128.load (i32.const 112)))
    (block $rest
      (loop $more
        (br_if $rest (i32.gt_u (i32.add (local.get $from) (i32.const 16)) (local.get $end)))
        (local.set $text (v128.load align=1 (local.get $from)))
        (local.set $high (v128.and (i16x8.shr_u (local.get $text) (i32.const 4)) (local.get $nibble)))
        (br_if $rest (v128.any_true (v128.and
          (i8x16.swizzle (local.get $highFlags) (local.get $high))
          (i8x16.swizzle (local.get $lowFlags) (v128.and (local.get $text) (local.get $nibble))))))
        ;; "/" has the same upper bits as "+". The comparison gives -1 for it, and so the entry before that of "+".
        (local.set $bits (i8x16.add (local.get $text) (i8x16.swizzle (local.get $offsets)
          (i8x16.add (local.get $high) (i8x16.eq (local.get $text) (local.get $slashes))))))
        (local.set $bits (i32x4.dot_i16x8_s (local.get $factors) (v128.or
          (v128.and (i16x8.shl (local.get $bits) (i32.const 6)) (local.get $upper))
          (i16x8.shr_u (local.get $bits) (i32.const 8)))))
        (v128.store align=1 (local.get $to) (i8x16.swizzle (local.get $bits) (local.get $order)))
        (local.set $from (i32.add (local.get $from) (i32.const 16)))
        (local.set $to (i32.add (local.get $to) (i32.const 12)))
        (br $more)))
    ;; The last characters, or those from the first one on that the loop above does not know. Two or three characters at the end are one or two bytes.
    (loop $more
      (if (i32.lt_u (local.get $from) (local.get $end)) (then
        (local.set $a (i32.load8_u offset=512 (i32.load8_u (local.get $from))))
        (local.set $b (i32.load8_u offset=512 (i32.load8_u offset=1 (local.get $from))))
        (if (i32.gt_u (i32.add (local.get $from) (i32.const 2)) (local.get $end)) (then (return (i32.const 0))))
        (if (i32.lt_u (i32.add (local.get $from) (i32.const 2)) (local.get $end))
          (then (local.set $c (i32.load8_u offset=512 (i32.load8_u offset=2 (local.get $from)))))
          (else (local.set $c (i32.const 0))))
        (if (i32.lt_u (i32.add (local.get $from) (i32.const 3)) (local.get $end))
          (then (local.set $d (i32.load8_u offset=512 (i32.load8_u offset=3 (local.get $from)))))
          (else (local.set $d (i32.const 0))))
        (if (i32.ge_u (i32.or (i32.or (local.get $a) (local.get $b)) (i32.or (local.get $c) (local.get $d))) (i32.const 64))
          (then (return (i32.const 0))))
        (i32.store8 (local.get $to)
          (i32.or (i32.shl (local.get $a) (i32.const 2)) (i32.shr_u (local.get $b) (i32.const 4))))
        (i32.store8 offset=1 (local.get $to)
          (i32.or (i32.shl (local.get $b) (i32.const 4)) (i32.shr_u (local.get $c) (i32.const 2))))
        (i32.store8 offset=2 (local.get $to) (i32.or (i32.shl (local.get $c) (i32.const 6)) (local.get $d)))
        (local.set $from (i32.add (local.get $from) (i32.const 4)))
        (local.set $to (i32.add (local.get $to) (i32.const 3)))
        (br $more))))
    (i32.const 1))

  ;; Writes a number from 0 on as a zigzag varint. Returns the position after it.
  (func $varint (param $to i32) (param $number i32) (result i32)
    (local.set $number (i32.shl (local.get $number) (i32.const 1)))
    (loop $more
      (if (i32.ge_u (local.get $number) (i32.const 128)) (then
        (i32.store8 (local.get $to) (i32.or (local.get $number) (i32.const 128)))
        (local.set $number (i32.shr_u (local.get $number) (i32.const 7)))
        (local.set $to (i32.add (local.get $to) (i32.const 1)))
        (br $more))))
    (i32.store8 (local.get $to) (local.get $number))
    (i32.add (local.get $to) (i32.const 1)))

  (func $varintBytes (param $number i32) (result i32)
    (i32.div_u (i32.sub (i32.const 38) (i32.clz (i32.or (i32.shl (local.get $number) (i32.const 1)) (i32.const 1)))) (i32.const 7)))

  ;; Whether the $length bytes at $one and at $other are the same.
  (func $isSame (param $one i32) (param $other i32) (param $length i32) (result i32)
    (loop $more
      (if (i32.eqz (local.get $length)) (then (return (i32.const 1))))
      (local.set $length (i32.sub (local.get $length) (i32.const 1)))
      (br_if $more (i32.eq
        (i32.load8_u (i32.add (local.get $one) (local.get $length)))
        (i32.load8_u (i32.add (local.get $other) (local.get $length))))))
    (i32.const 0))

  ;; Reads the values of records that are alike: base64 texts, and between them always the same $betweenLength bytes at $between, from the quotation mark after one
  ;; text to the one before the next. The first $closingLength of them end a record. The first text begins at $at. Writes the records without keys and headers from
  ;; $to to $toEnd at most. Stops before the first record that is unlike the others, incomplete or not valid, or has no room. Returns the position after the last
  ;; record that was written; 0 if there is none.
  (func (export "pack")
    (param $at i32) (param $end i32) (param $between i32) (param $betweenLength i32) (param $closingLength i32) (param $to i32) (param $toEnd i32) (result i32)
    (local $last i32) (local $quote i32) (local $textEnd i32) (local $length i32) (local $bytes i32) (local $value i32) (local $count i32)
    (global.set $next (local.get $at))
    (block $done
      (loop $more
        (local.set $quote (call $endOfText (local.get $at) (local.get $end)))
        (br_if $done (i32.ge_u (local.get $quote) (local.get $end)))
        (br_if $done (i32.ne (i32.load8_u (local.get $quote)) (i32.const 34)))
        ;; Up to two "=" at the end are padding.
        (local.set $textEnd (local.get $quote))
        (if (i32.gt_u (local.get $textEnd) (local.get $at)) (then
          (local.set $textEnd (i32.sub (local.get $textEnd) (i32.eq (i32.load8_u (i32.sub (local.get $textEnd) (i32.const 1))) (i32.const 61))))))
        (if (i32.and (i32.gt_u (local.get $textEnd) (local.get $at)) (i32.lt_u (local.get $textEnd) (local.get $quote))) (then
          (local.set $textEnd (i32.sub (local.get $textEnd) (i32.eq (i32.load8_u (i32.sub (local.get $textEnd) (i32.const 1))) (i32.const 61))))))
        (local.set $length (i32.shr_u (i32.mul (i32.sub (local.get $textEnd) (local.get $at)) (i32.const 3)) (i32.const 2)))
        ;; Attributes, timestamp delta, the length -1 of the key, and the number of headers take a byte each.
        (local.set $bytes (i32.add
          (i32.add (i32.const 4) (call $varintBytes (local.get $count)))
          (i32.add (call $varintBytes (local.get $length)) (local.get $length))))
        (br_if $done (i32.gt_u (i32.add (i32.add (local.get $to) (i32.const 5)) (local.get $bytes)) (local.get $toEnd)))
        (local.set $value (call $varint (local.get $to) (local.get $bytes)))
        (i32.store16 align=1 (local.get $value) (i32.const 0))
        (local.set $value (call $varint (i32.add (local.get $value) (i32.const 2)) (local.get $count)))
        (i32.store8 (local.get $value) (i32.const 1))
        (local.set $value (call $varint (i32.add (local.get $value) (i32.const 1)) (local.get $length)))
        (br_if $done (i32.gt_u (i32.add (local.get $quote) (local.get $closingLength)) (local.get $end)))
        (br_if $done (i32.eqz (call $isSame (local.get $quote) (local.get $between) (local.get $closingLength))))
        (br_if $done (i32.eqz (call $decode (local.get $at) (local.get $textEnd) (local.get $value))))
        (local.set $to (i32.add (local.get $value) (local.get $length)))
        (i32.store8 (local.get $to) (i32.const 0))
        (local.set $to (i32.add (local.get $to) (i32.const 1)))
        (local.set $count (i32.add (local.get $count) (i32.const 1)))
        (local.set $last (i32.add (local.get $quote) (local.get $closingLength)))
        (global.set $next (i32.const 0))
        (br_if $done (i32.gt_u (i32.add (local.get $quote) (local.get $betweenLength)) (local.get $end)))
        (br_if $done (i32.eqz (call $isSame (local.get $quote) (local.get $between) (local.get $betweenLength))))
        (local.set $at (i32.add (local.get $quote) (local.get $betweenLength)))
        (global.set $next (local.get $at))
        (br $more)))
    (global.set $count (local.get $count))
    (global.set $written (local.get $to))
    (local.get $last))

  ;; Writes the bytes from $from to $end as base64 to $to, twelve bytes at a time. Returns the position of the first of the last bytes, which are fewer than twelve.
  (func $encode (export "encode") (param $from i32) (param $end i32) (param $to i32) (result i32)
    (local $bits v128) (local $order v128) (local $second v128) (local $third v128) (local $fourth v128)
    (local $fiftyOne v128) (local $letters v128) (local $thirteen v128) (local $offsets v128)
    (local.set $order (v128.load (i32.const 176)))
    (local.set $second (v128.load (i32.const 192)))
    (local.set $third (v128.load (i32.const 208)))
    (local.set $fourth (v128.load (i32.const 224)))
    (local.set $fiftyOne (v128.load (i32.const 240)))
    (local.set $letters (v128.load (i32.const 256)))
    (local.set $thirteen (v128.load (i32.const 272)))
    (local.set $offsets (v128.load (i32.const 288)))
    (loop $more
      (if (i32.le_u (i32.add (local.get $from) (i32.const 12)) (local.get $end)) (then
        ;; Each 32 bits get three bytes, and then six bits in each of their four bytes.
        (local.set $bits (i8x16.swizzle (v128.load align=1 (local.get $from)) (local.get $order)))
        (local.set $bits (v128.or
          (v128.or
            (i32x4.shr_u (local.get $bits) (i32.const 18))
            (v128.and (i32x4.shr_u (local.get $bits) (i32.const 4)) (local.get $second)))
          (v128.or
            (v128.and (i32x4.shl (local.get $bits) (i32.const 10)) (local.get $third))
            (v128.and (i32x4.shl (local.get $bits) (i32.const 24)) (local.get $fourth)))))
        ;; The kind of a digit is 13 for A to Z, 0 for a to z, 1 to 10 for 0 to 9, 11 for "+" and 12 for "/".
        (v128.store align=1 (local.get $to) (i8x16.add (local.get $bits) (i8x16.swizzle (local.get $offsets) (v128.or
          (i8x16.sub_sat_u (local.get $bits) (local.get $fiftyOne))
          (v128.and (i8x16.lt_u (local.get $bits) (local.get $letters)) (local.get $thirteen))))))
        (local.set $from (i32.add (local.get $from) (i32.const 12)))
        (local.set $to (i32.add (local.get $to) (i32.const 16)))
        (br $more))))
    (local.get $from))

  ;; Copies a short text to $to. Up to 16 bytes after it are overwritten. Returns the position after it.
  (func $text (param $from i32) (param $length i32) (param $to i32) (result i32)
    (local $done i32)
    (loop $more
      (v128.store align=1 (i32.add (local.get $to) (local.get $done)) (v128.load align=1 (i32.add (local.get $from) (local.get $done))))
      (local.set $done (i32.add (local.get $done) (i32.const 16)))
      (br_if $more (i32.lt_u (local.get $done) (local.get $length))))
    (i32.add (local.get $to) (local.get $length)))

  ;; Writes the $nameLength bytes at $name to $to, and then the $length bytes at $from as a JSON string of base64, or `null` if $length is negative. Returns the
  ;; position after that. Up to 16 bytes after it are overwritten.
  (func (export "bytesField") (param $name i32) (param $nameLength i32) (param $from i32) (param $length i32) (param $to i32) (result i32)
    (local $rest i32) (local $end i32)
    (local.set $to (call $text (local.get $name) (local.get $nameLength) (local.get $to)))
    (if (i32.lt_s (local.get $length) (i32.const 0)) (then
      (i32.store align=1 (local.get $to) (i32.const 0x6c6c756e))
      (return (i32.add (local.get $to) (i32.const 4)))))
    (i32.store8 (local.get $to) (i32.const 34))
    (local.set $to (i32.add (local.get $to) (i32.const 1)))
    (local.set $end (i32.add (local.get $to) (i32.shl (i32.div_u (i32.add (local.get $length) (i32.const 2)) (i32.const 3)) (i32.const 2))))
    (local.set $rest (call $encode (local.get $from) (i32.add (local.get $from) (local.get $length)) (local.get $to)))
    ;; The last bytes are encoded from a copy at 768, in which zeros follow them.
    (v128.store (i32.const 768) (v128.load align=1 (local.get $rest)))
    (i32.store16 offset=768 align=1 (i32.rem_u (local.get $length) (i32.const 12)) (i32.const 0))
    (drop (call $encode (i32.const 768) (i32.const 780)
      (i32.add (local.get $to) (i32.shl (i32.div_u (local.get $length) (i32.const 12)) (i32.const 4)))))
    ;; One byte beyond a multiple of three is padded with "==", and two bytes with "=".
    (local.set $rest (i32.rem_u (local.get $length) (i32.const 3)))
    (if (local.get $rest) (then
      (i32.store16 align=1 (i32.add (i32.sub (local.get $end) (i32.const 3)) (local.get $rest)) (i32.const 0x3d3d))))
    (i32.store8 (local.get $end) (i32.const 34))
    (i32.add (local.get $end) (i32.const 1)))

  ;; Writes the $nameLength bytes at $name to $to, and then a whole number from 0 on in decimal digits. Returns the position after them.
  (func (export "numberField") (param $name i32) (param $nameLength i32) (param $number f64) (param $to i32) (result i32)
    (local $left i64) (local $at i32)
    (local.set $left (i64.trunc_sat_f64_u (local.get $number)))
    ;; The digits are collected before 832, the last one first.
    (local.set $at (i32.const 832))
    (loop $more
      (local.set $at (i32.sub (local.get $at) (i32.const 1)))
      (i64.store8 (local.get $at) (i64.add (i64.rem_u (local.get $left) (i64.const 10)) (i64.const 48)))
      (local.set $left (i64.div_u (local.get $left) (i64.const 10)))
      (br_if $more (i64.ne (local.get $left) (i64.const 0))))
    (call $text (local.get $at) (i32.sub (i32.const 832) (local.get $at))
      (call $text (local.get $name) (local.get $nameLength) (local.get $to)))))
