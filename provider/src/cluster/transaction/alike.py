# The copy of the configuration that commands work on, for runner.py, which this stands in front of. Of several commands that are
# alike, as for many addresses, pcs does the first. What comes of the others is written down by its example: for each one, pcs
# reads, searches and writes the whole configuration, and compares the new resource with all others of its agent. Whatever could make
# pcs do something else, or refuse it, is left to pcs: an id or a part's id that is taken, a value that is to be unique and is not.
# Changes are alike where their words are, and the resources that they change differ in nothing but their ids and values.
import copy, re
from collections import Counter
from xml.etree import ElementTree

def text(path):
    with open(path, encoding="utf-8", newline="") as file:
        return file.read()

def write(path, new):
    with open(path, "w", encoding="utf-8", newline="") as file:
        file.write(new)

# What an agent has said of itself, by the words that asked for it.
printed = {}

def unique_options(agent):
    for (words, *_), (said, *_) in printed.items():
        if words[-1] == agent:
            return {one.get("name") for one in ElementTree.fromstring(said).iter("parameter")
                    if one.get("unique-group") or one.get("unique", "0") not in ("0", "false")}
    return None

plain_id = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]*", re.ASCII)

def parts(argv):
    """Of a command about a resource: what others may have in common with it, and the values in which they may differ."""
    first = 4 if argv[1] == "create" else 3
    common, values, section = [argv[1], *argv[3:first]], {}, "meta" if argv[1] == "meta" else None
    for word in argv[first:]:
        section = word if word in ("op", "meta") else section
        name, _, value = word.partition("=")
        is_free = value and (section is None or name == "pulumi-staged")
        if is_free and name in values:
            return None
        if is_free:
            values[name] = value
        common.append((name,) if is_free else word)
    return tuple(common), values

def kind(argv):
    if any(word.startswith("-") or "remote" in word for word in argv[3:]):
        return None
    if argv[:3] == ["resource", "group", "add"] and len(argv) > 4:
        return "group"
    if len(argv) > 3 and (is_change(argv) or argv[:2] == ["resource", "create"] and argv[3].startswith("ocf:")):
        found = parts(argv)
        return found and found[0]
    return None

def is_change(argv):
    return argv[:2] in (["resource", "update"], ["resource", "meta"])

def ids_in(resource):
    return [one.get("id") for one in resource.iter() if one.get("id") is not None]

def values_in(resource):
    """By name; None where a name stands twice."""
    pairs = [(one.get("name"), one.get("value")) for one in resource.iter("nvpair")]
    return dict(pairs) if len(dict(pairs)) == len(pairs) else None

def has_own_ids(resource):
    own, *others = ids_in(resource)
    return all(one.startswith(own + "-") for one in others)

def shape(resource):
    """All that it is, but for its id and the values of its attributes. None where it may be unlike any other."""
    if not has_own_ids(resource) or values_in(resource) is None or resource.xpath("boolean(.//@id-ref | .//comment() | .//op/*)"):
        return None
    skip = len(resource.get("id"))
    def said(one):
        return tuple((name, value[skip:] if name == "id" else value if one.tag != "nvpair" or name != "value" else bool(value))
                     for name, value in one.items())
    return (resource.getparent().tag, *((one.tag, len(one), said(one)) for one in resource.iter()))

def like(example, own, values):
    """The same with another id, and with these values."""
    new = copy.deepcopy(example)
    for one in new.iter():
        if one.get("id") is not None:
            one.set("id", own + one.get("id")[len(example.get("id")):])
        if one.tag == "nvpair" and values.get(one.get("name")) is not None:
            one.set("value", values[one.get("name")])
    return new

def set_by(argv):
    """The attributes that a change gives a value: all that it names, but for those of an operation."""
    words = argv[3:argv.index("op", 3)] if "op" in argv[3:] else argv[3:]
    return {name: value for name, _, value in (word.partition("=") for word in words) if value}

class Copy:
    def __init__(self, path, commands):
        self.path, self.tree = path, None
        self.left = Counter(map(kind, commands))
        self.examples = {}

    def open(self):
        if self.tree is not None:
            return
        from lxml import etree
        self.tree, self.is_changed = etree.fromstring(text(self.path).encode()), False
        self.resources = self.tree.find("configuration/resources")
        ids = "//@id", '//nvpair[@name="remote-node"]/@value'
        self.ids = {found for one in ids for found in self.tree.xpath(one, smart_strings=False)}
        options = self.tree.iterfind(".//primitive/instance_attributes/nvpair")
        self.options = {(one.get("name"), one.get("value")) for one in options}
        self.primitives = {one.get("id"): one for one in self.resources.iter("primitive")}
        self.has_references = bool(self.tree.xpath("boolean(//@id-ref)"))

    def close(self):
        if self.tree is not None and self.is_changed:
            from lxml import etree
            write(self.path, etree.tostring(self.tree, encoding="unicode"))
        self.tree = None

    def delete(self, xpath):
        self.open()
        # To look for what there is none of takes longer than all the rest.
        for found in self.tree.xpath(xpath if self.has_references else xpath.replace("@id=//@id-ref", "false()")):
            found.getparent().remove(found)
        self.primitives = {one.get("id"): one for one in self.resources.iter("primitive")}
        self.is_changed = True

    def run(self, argv, ordinary):
        alike = kind(argv)
        self.left[alike] -= 1
        is_wanted = alike and self.left[alike] > 0
        key, before = alike, None
        if alike and is_change(argv):
            key, before = self.change_of(alike, argv) if is_wanted or self.examples else (None, None)
        by_example = self.group if alike == "group" else self.change if is_change(argv) else self.create
        if key in self.examples and by_example(argv, self.examples[key]):
            return 0
        self.close()
        code = ordinary(argv)
        if code == 0 and is_wanted and key and key not in self.examples:
            try:
                self.open()
            except Exception:
                return code
            example = self.learn_change(argv, before) if is_change(argv) else self.learn(alike, argv)
            if example:
                self.examples[key] = example
        return code

    def change_of(self, alike, argv):
        """What a change has in common with those that are like it, and the values that the resource has before it."""
        self.open()
        found = self.primitives.get(argv[2])
        form = found is not None and shape(found)
        return ((alike, form), values_in(found)) if form else (None, None)

    def is_plain(self, made):
        # Where a part's id was taken, pcs has put a number behind it.
        is_numbered = any(re.search(r"-\d+$", one) and one.rpartition("-")[0] in self.ids for one in ids_in(made)[1:])
        return has_own_ids(made) and not is_numbered and values_in(made) is not None

    def learn(self, alike, argv):
        made = self.resources[-1]
        if alike == "group":
            members = [(one.tag, one.get("id")) for one in made]
            return made.tag == "group" and dict(made.attrib) == {"id": argv[3]} and members == [("primitive", one) for one in argv[4:]]
        unique = unique_options(argv[3])
        is_own = made.tag == "primitive" and made.get("id") == argv[2] and self.is_plain(made)
        if is_own and unique is not None and parts(argv)[1].items() <= values_in(made).items():
            return copy.deepcopy(made), unique
        return None

    def learn_change(self, argv, before):
        made = self.primitives.get(argv[2])
        if made is None or not self.is_plain(made):
            return None
        agent = ":".join(filter(None, map(made.get, ("class", "provider", "type"))))
        unique = unique_options(agent) if argv[1] == "update" else set()
        # Each value is the one that it was given, or the one that it had.
        is_told = set_by(argv).items() <= values_in(made).items() <= {**before, **set_by(argv)}.items()
        return (copy.deepcopy(made), unique) if is_told and unique is not None else None

    def accept(self, new, values, unique, own_ids=()):
        """Notes what it holds, unless pcs would find any of it taken."""
        ids = set(ids_in(new))
        is_taken = any(pair in self.options for pair in values.items() if pair[0] in unique) or ids.difference(own_ids) & self.ids
        if is_taken or not plain_id.fullmatch(new.get("id")):
            return False
        self.ids |= ids
        self.options |= values.items()
        self.primitives[new.get("id")] = new
        self.is_changed = True
        return True

    def create(self, argv, example):
        (made, unique), (_, values) = example, parts(argv)
        self.open()
        new = like(made, argv[2], values)
        if not self.accept(new, values, unique):
            return False
        self.resources.append(new)
        return True

    def change(self, argv, example):
        (made, unique), old, values = example, self.primitives[argv[2]], set_by(argv)
        new = like(made, argv[2], {**values_in(old), **values})
        if not self.accept(new, values, unique, ids_in(old)):
            return False
        old.getparent().replace(old, new)
        return True

    def group(self, argv, _):
        from lxml import etree
        self.open()
        own, members = argv[3], [self.primitives.get(one) for one in argv[4:]]
        are_loose = all(one is not None and one.getparent() is self.resources and one.get("class") != "stonith" for one in members)
        if not plain_id.fullmatch(own) or own in self.ids or not are_loose or len(set(argv[4:])) < len(members):
            return False
        etree.SubElement(self.resources, "group", id=own).extend(members)
        self.ids.add(own)
        self.is_changed = True
        return True

