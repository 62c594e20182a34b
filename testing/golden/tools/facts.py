"""Turns the message definitions found as JSON resources in Kafka's own jars into the compact fact sheet
protocol/messages.txt: names, types, versions, defaults and tags, none of the sentences.
python3 facts.py FOLDER_OF_JSON > messages.txt"""
import json, re, sys, pathlib
root = pathlib.Path(sys.argv[1])
def load(p):
    t = re.sub(r'^\s*//.*$', '', p.read_text(), flags=re.M)
    t = re.sub(r'([,\]}\d"])\s*//[^"\n]*$', r'\1', t, flags=re.M)
    return json.loads(t)
def v(s): return s.replace(' ', '')
def fields(fs, structs, indent, out, seen):
    for f in fs:
        t = f['type']; bits = [t]
        bits.append(v(f.get('versions', '?')))
        if 'taggedVersions' in f: bits.append(f"tag={f['tag']}@{v(f['taggedVersions'])}")
        if 'nullableVersions' in f: bits.append(f"nullable={v(f['nullableVersions'])}")
        if 'flexibleVersions' in f: bits.append(f"flexible={v(f['flexibleVersions'])}")
        if 'default' in f: bits.append(f"default={f['default']}")
        if f.get('mapKey'): bits.append('key')
        if f.get('ignorable'): bits.append('ignorable')
        if 'entityType' in f: bits.append(f"entity={f['entityType']}")
        out.append('  ' * indent + f['name'] + ' ' + ' '.join(str(b) for b in bits))
        sub = f.get('fields')
        base = t.lstrip('[]')
        if sub: fields(sub, structs, indent + 1, out, seen)
        elif base in structs and base not in seen:
            seen = seen | {base}
            fields(structs[base]['fields'], structs, indent + 1, out, seen)
groups = {}
for p in sorted(root.rglob('*.json')):
    try: d = load(p)
    except Exception as e:
        print('skip', p, e, file=sys.stderr); continue
    if 'type' not in d: continue
    groups.setdefault(d['type'], []).append(d)
print('''# Kafka 4.4.0 message facts: every request, response, header, metadata record and coordinator record.
# A message:  NAME TYPE api=KEY valid=VERSIONS flexible=VERSIONS [deprecated=..] [unstable] [listeners=..]
# A field:    NAME TYPE VERSIONS [tag=N@VERSIONS] [nullable=VERSIONS] [default=..] [key] [ignorable] [entity=..]
# '[]T' is an array of T; the lines indented below a field are the fields of its struct. '3+' is version 3 and later.
# 'key' marks the fields that a collection is looked up by; 'ignorable' a field that is dropped, not refused, where a version lacks it.
''')
order = ['header', 'request', 'response', 'data', 'metadata', 'coordinator-key', 'coordinator-value']
for g in order + sorted(set(groups) - set(order)):
    for d in sorted(groups.get(g, []), key=lambda d: (d.get('apiKey', -1), d['name'])):
        head = [d['name'], g]
        if 'apiKey' in d: head.append(f"api={d['apiKey']}")
        head += [f"valid={v(d.get('validVersions','?'))}", f"flexible={v(d.get('flexibleVersions','none'))}"]
        if 'deprecatedVersions' in d: head.append(f"deprecated={v(d['deprecatedVersions'])}")
        if d.get('latestVersionUnstable'): head.append('unstable')
        if 'listeners' in d: head.append('listeners=' + ','.join(d['listeners']))
        print(' '.join(head))
        structs = {s['name']: s for s in d.get('commonStructs', [])}
        out = []; fields(d.get('fields', []), structs, 1, out, frozenset()); print('\n'.join(out)); print()
